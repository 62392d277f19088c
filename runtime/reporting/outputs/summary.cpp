// Collects a run's results and writes summary.json at the end. A view is a
// change of the set of live nodes, and `target` the large model whose costs the
// run simulates.

#include "runtime/reporting/outputs/summary.hpp"

#include "actors/node/node_context.hpp"
#include "models/tensor/target_model.hpp"
#include "runtime/engine/planning/metric_probe.hpp"
#include "runtime/os/cpu_kernels.hpp"
#include "runtime/os/json_output.hpp"
#include "runtime/os/memory_meter.hpp"
#include "runtime/os/this_process.hpp"
#include "runtime/os/version.hpp"
#include "runtime/reporting/outputs/availability.hpp"
#include "runtime/reporting/outputs/output_directory.hpp"
#include "runtime/reporting/outputs/privacy_report.hpp"
#include "runtime/reporting/outputs/throughput.hpp"
#include "runtime/reporting/outputs/work_totals.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <cmath>

namespace caps {

namespace {

json_object to_json(const metrics_row& row, const metric_names& names,
                    progress_unit unit) {
  json_object result{
    {"node", row.node}, {position_key(unit), row.position}, {"step", row.step}};
  for (auto declared : csv_columns::all)
    if (metric_column column{*declared};
        declared->is_in_summary && !declared->is_per_metric) {
      auto value = column.get(row);
      result[column.name()] = value && declared->unit != column_unit::number
                                ? count_json(*value)
                                : json_number(value);
    }
  // A column that is declared by its full name keeps its value.
  for (const auto& name : names)
    for (auto declared : csv_columns::all)
      if (metric_column column{*declared, name};
          declared->is_in_summary && declared->is_per_metric)
        result.emplace(column.name(), json_number(column.get(row)));
  return result;
}

json_object to_json(const metric_objective& objective) {
  return {{"name", objective.name},
          {"mode", objective.higher_is_better.value() ? "max" : "min"}};
}

json_object to_json(const stopping_report& report, progress_unit unit) {
  json_object result{{"reason", nullptr}};
  if (!report.reason.empty())
    result = {{"reason", report.reason},
              {position_key(unit), report.position},
              {"step", report.step}};
  if (report.best)
    result["best"] = {{"metric", report.best->column},
                      {"value", report.best->value},
                      {position_key(unit), report.best->position},
                      {"step", report.best->step}};
  return result;
}

json_object to_json(const node_event& loss, int64_t step) {
  return {{"node", loss.stamp.source},
          {"step", step},
          {"virtual_seconds", static_cast<double>(loss.time) / 1e9},
          {"why", loss.text}};
}

json_object to_json(const view_row& view) {
  return {{"view", view.number},
          {"virtual_seconds", to_seconds(view.time)},
          {"detection_seconds", to_seconds(view.caused - view.happened)},
          {"from_step", view.from_step},
          {"living", view.live_nodes},
          {"cause", view.cause}};
}

json_object to_json(const availability::costs& costs) {
  return {
    {"goodput", json_number(costs.goodput)},
    {"missed_updates", costs.missed_updates},
    {"longest_stall_seconds", costs.longest_stall},
    {"longest_state_transfer_seconds", json_number(costs.longest_transfer)}};
}

json_object to_json(const recording_outcome& outcome) {
  auto problem = outcome.failure.empty() ? json_object(nullptr)
                                         : json_object(outcome.failure);
  return {{"file", outcome.file},
          {"level", to_text(outcome.level)},
          {"events", outcome.events},
          {"bytes", outcome.bytes},
          {"snapshots_left_out", outcome.snapshots_left_out},
          {"error", problem}};
}

void add_recording(json_object& out, const recording_outcome& outcome) {
  out["recording"] = to_json(outcome);
  if (!outcome.failure.empty())
    out["warnings"].push_back("the recording failed: " + outcome.failure);
  for (const auto& text : outcome.warnings)
    out["warnings"].push_back("the recording: " + text);
}

/// Replaces the totals by those of the full run, of which only short runs were
/// simulated. The estimate extends the run's length, not the model's size.
void add_extrapolation(json_object& out, const extrapolated_totals& estimate) {
  out["steps"] = count_json(estimate.totals.steps);
  out["bytes_sent"] = count_json(estimate.totals.bytes);
  out["messages_sent"] = count_json(estimate.totals.messages);
  out["virtual_seconds"] = estimate.totals.seconds;
  out["extrapolated_seconds_min"] = estimate.seconds_min;
  out["extrapolated_seconds_max"] = estimate.seconds_max;
}

void add_throughput(json_object& out, const throughput::results& measured) {
  if (measured.extrapolated)
    add_extrapolation(out, *measured.extrapolated);
  if (!measured.host_profile.empty())
    out["host_profile"] = measured.host_profile;
  out["step_time_source"] = measured.step_time_source;
  out["compute_utilization"] = json_number(measured.compute_utilization);
  out["tokens_per_second"] = json_number(measured.tokens_per_second);
  out["bytes_between_sites"]
    = json_or_null(measured.bytes_between_sites.transform(count_json));
}

/// Serializes each node's latest metrics, nested by subject and histogram
/// bucket: "staleness": {"2": {"0": 17, "3": 118}}.
json_object to_json(const std::map<node_id, node_metrics>& metrics) {
  auto result = json_object::object();
  for (const auto& [node, latest] : metrics) {
    auto& own = result[std::to_string(node)];
    for (const auto& metric : latest.values) {
      auto in_histogram = is_histogram_bin(metric, latest.values);
      auto& place = metric.subject.empty() ? own[metric.name]
                                           : own[metric.name][metric.subject];
      (in_histogram ? place[std::to_string(metric.bin)] : place) = metric.value;
    }
  }
  return result;
}

} // namespace

summary::summary(std::filesystem::path file, const run_description& run)
  : file_(std::move(file)), run_(run) {}

void summary::notify(const run_event& event) {
  match(
    event,
    [&](const run_started&) {
      startup_seconds_ = program_age_seconds();
      since_start_ = {};
    },
    [&](const run_resumed&) { steps_before_ = steps_; },
    [&](const step_progress& x) { latest_steps_[x.node] = x.step; },
    [&](const steps_taken& x) { steps_ += x.count; },
    [&](const metrics_row& x) { add_row(x); },
    [&](const traffic_sent& x) { rows_.add(x); },
    [&](const evaluation_report& report) {
      if (report.final && plan_.result.includes(report.stamp.source))
        result_nodes_.insert(report.stamp.source);
    },
    [&](const node_loss& x) { lost_.push_back(x.report); },
    [&](const node_metrics& x) { metrics_[x.stamp.source] = x; },
    [&](const view_row& x) { views_.push_back(x); },
    [&](const stopping_report& x) { stopping_ = x; },
    [&](const evaluation_wait& x) { evaluation_wait_ = x.time; },
    [&](const run_end& x) { finish(x); });
}

void summary::add_row(const metrics_row& row) {
  rows_.add(row);
  latest_steps_[row.node] = std::max(latest_steps_[row.node], row.step);
}

void summary::finish(const run_end& end) {
  auto seconds = since_start_.seconds();
  const auto& scenario = plan_.scenario;
  auto unit = plan_.training.report_unit();
  auto metrics = rows_.final_values(end.excluded_nodes);
  // These are listed even if the run has ended before measuring them.
  metrics.names.merge(declared_metrics(plan_));
  auto traffic = rows_.total_traffic();
  auto nodes = json_object::array();
  for (const auto& [node, row] : rows_.last_rows())
    nodes.push_back(to_json(row, metrics.names, unit));
  // The file lists the keys in this order, beginning with outcome and setup.
  json_object out;
  out["scenario"] = scenario.name;
  out["seed"] = plan_.training.seed;
  out["status"] = run_status(end.code, end.degraded);
  out["warnings"] = end.warnings;
  out["exit_code"] = static_cast<int>(end.code);
  out["error"]
    = end.text.empty() ? json_object(nullptr) : json_object(end.text);
  out["protocol"] = scenario.protocol.name();
  out["model"] = plan_.facts.outline.model;
  if (const auto& own = plan_.optimizers.inner; own && !own->name.empty())
    out["task_optimizer"] = own->name;
  if (const auto& own = plan_.optimizers.outer; own && !own->name.empty())
    out["task_outer_optimizer"] = own->name;
  out["parameters"] = plan_.facts.parameters;
  if (const auto& target = scenario.target; plan_.training.target != nullptr)
    out["target"] = {{"name", target.name},
                     {"parameters", plan_.training.target->layout.numel()},
                     {"dtype", target.dtype},
                     {"tokens_per_step", target.tokens_per_step},
                     {"timing_only", target.timing_only},
                     {"note", plan_.facts.outline.target_note}};
  out["clock"] = scenario.clock;
  out["version"] = version_text();
  out["arithmetic"] = json_object::parse(current_cpu_kernels().json());
  out["threads"] = run_.threads;
  out["processes"] = run_.processes;
  // Costs. For an extrapolated run, `add_throughput` overwrites the totals.
  out["steps"] = steps_;
  out["virtual_seconds"] = metrics.time;
  out["wall_seconds"] = seconds;
  out["startup_seconds"] = startup_seconds_;
  if (scenario.clock == "real")
    out["evaluation_wait_seconds"] = to_seconds(evaluation_wait_);
  out["steps_per_second"]
    = seconds > 0 ? static_cast<double>(steps_ - steps_before_) / seconds : 0.0;
  run_.memory.measure();
  out["peak_memory_bytes"] = run_.memory.peak_bytes();
  out["bytes_sent"] = traffic.bytes;
  out["messages_sent"] = traffic.messages;
  add_throughput(out, run_.rates.conclude());
  auto goodput = run_.work.goodput();
  out["goodput"] = json_number(goodput);
  // The quality of the result, without the nodes that were lost or have left.
  metric_column distance{csv_columns::consensus_distance};
  out[distance.name()] = json_number(metrics.get(distance));
  for (auto node : end.excluded_nodes)
    result_nodes_.erase(node);
  if (plan_.facts.has_model)
    out["result"]
      = {{"models", plan_.result.name()},
         {"nodes", result_nodes_},
         {"test_data", plan_.result.test.own.empty() ? "common" : "own"}};
  out["primary_metric"] = to_json(plan_.metrics.primary(metrics.names));
  if (!plan_.metrics.directions.empty())
    out[metric_directions_key] = plan_.metrics.directions;
  for (const auto& [key, value] : metrics.fields(plan_.metrics))
    out[key] = json_number(value);
  if (run_.privacy != nullptr) {
    out["privacy"] = run_.privacy->json();
    out["epsilon"] = json_object(out["privacy"]["epsilon"]);
  }
  if (stopping_)
    out["stopping"] = to_json(*stopping_, unit);
  // Details of the nodes, the membership and the recording.
  out["nodes"] = nodes;
  out["excluded_nodes"] = end.excluded_nodes;
  auto& lost = out["lost_nodes"] = json_object::array();
  for (const auto& loss : lost_)
    lost.push_back(to_json(
      loss, std::max(loss.stamp.step, latest_steps_[loss.stamp.source])));
  if (!views_.empty()) {
    if (run_.attendance != nullptr)
      out["attendance"] = to_json(run_.attendance->conclude(goodput));
    auto& views = out["views"] = json_object::array();
    for (const auto& view : views_)
      views.push_back(to_json(view));
  }
  if (run_.recording != nullptr)
    add_recording(out, run_.recording->outcome());
  if (!metrics_.empty())
    out["protocol_metrics"] = to_json(metrics_);
  write(out);
}

void summary::set_merged_recording(const recording_outcome& outcome) {
  auto out = json_object::parse(json_);
  add_recording(out, outcome);
  write(out);
}

void summary::add_field(const std::string& key, const json_object& value) {
  auto out = json_object::parse(json_);
  out[key] = value;
  write(out);
}

void summary::write(const json_object& content) {
  // Warnings may quote file names and data that are not UTF-8.
  json_
    = content.dump(2, ' ', false, json_object::error_handler_t::replace) + "\n";
  write_file(file_, json_);
}

} // namespace caps
