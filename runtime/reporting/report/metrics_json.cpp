// Describes a run's settings, outcome and metrics for the Python package, which
// documents the fields in report/data.py. A position numbers an evaluation, a
// view is a change of the set of live nodes, and `target_note` says which
// values are projected to a large simulated model.

#include "runtime/reporting/report/metrics_json.hpp"

#include "actors/observation/metric_columns.hpp"
#include "runtime/os/version.hpp"
#include "runtime/reporting/report/cost_curves.hpp"
#include "runtime/reporting/report/final_metrics.hpp"
#include "runtime/scenario/toml_file.hpp"
#include "runtime/scenario/writer.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cmath>
#include <sstream>

namespace caps {

namespace {

/// Formats a value as `to_toml` does.
std::string scenario_value_text(const toml::node& value) {
  if (auto text = value.as_string())
    return toml_string(text->get());
  if (auto real = value.as_floating_point())
    return toml_real(real->get());
  if (auto array = value.as_array()) {
    std::vector<std::string> items;
    for (const auto& item : *array)
      items.push_back(scenario_value_text(item));
    return fmt::format("[{}]", fmt::join(items, ", "));
  }
  std::ostringstream out;
  out << toml::node_view<const toml::node>{value};
  return out.str();
}

/// Appends all values as pairs with their full key, such as "optimizer.lr" or
/// "edge[0].message_loss".
void flatten_scenario(const toml::table& table, const std::string& prefix,
                      json_object& pairs) {
  for (const auto& [key, value] : table) {
    auto path = prefix + std::string{key.str()};
    if (value.is_table()) {
      flatten_scenario(*value.as_table(), path + ".", pairs);
    } else if (value.is_array_of_tables()) {
      size_t index = 0;
      for (const auto& entry : *value.as_array())
        flatten_scenario(*entry.as_table(),
                         fmt::format("{}[{}].", path, index++), pairs);
    } else {
      pairs.push_back(json_object::array({path, scenario_value_text(value)}));
    }
  }
}

json_object settings_json(const finished_run& run) {
  auto result = json_object::array();
  flatten_scenario(parse_toml(run.scenario, run.source.string()), "", result);
  return result;
}

json_object final_json(const finished_run& run, const final_metrics& results) {
  json_object result{
    {"consensus_distance", json_real(results.consensus_distance)},
    {"bytes_sent", results.bytes_sent},
    {unit_plural(run.unit), results.length},
    {"virtual_seconds", json_real(results.seconds)}};
  // A long run may be shortened, and its totals extrapolated to the full
  // length. Only then is `extrapolated` set, and its totals replace the
  // measured ones.
  for (const auto& [key, value] : run.extrapolated)
    result[key] = value;
  if (!run.extrapolated.empty() && run.length > 0)
    result[unit_plural(run.unit)] = run.length;
  for (const auto& [key, value] : results.metrics.fields(run.selection))
    result[key] = json_real(value);
  return result;
}

void add_metric_columns(const metrics_row& row, json_object& to) {
  for (const auto& [column, value] : metric_columns(row))
    to[column] = json_real(value);
}

json_object rows_json(const finished_run& run, const cost_curves& costs) {
  auto result = json_object::array();
  for (const auto& metrics : run.rows) {
    json_object row{
      {"node", metrics.node},
      {"position", metrics.position},
      {"step", metrics.step},
      {"time", json_real(metrics.time)},
      {"bytes_sent", metrics.bytes_sent},
      {"total_bytes", costs.bytes_at(metrics.time)},
      {"lr", json_real(metrics.learning_rate)},
      {"consensus_distance", json_real(metrics.consensus_distance)}};
    add_metric_columns(metrics, row);
    result.push_back(std::move(row));
  }
  return result;
}

json_object cost_curves_json(const cost_curves& costs) {
  auto result = json_object::object();
  for (const auto& [column, points] : costs.columns) {
    auto curve = json_object::array();
    for (const auto& point : points)
      curve.push_back(json_object::array(
        {point.time, costs.bytes_at(point.time), json_real(point.mean),
         json_real(point.min), json_real(point.max)}));
    result[column] = std::move(curve);
  }
  return result;
}

/// Returns the means over nodes at each position.
json_object means_json(const finished_run& run) {
  std::map<int64_t, std::map<node_id, metrics_row>> positions;
  for (const auto& row : run.rows)
    positions[row.position][row.node] = row;
  auto result = json_object::array();
  for (const auto& [position, rows] : positions) {
    auto aggregate = final_aggregate(rows, {}, run.nodes);
    metrics_row means;
    means.train = aggregate.train.mean();
    means.validation = aggregate.validation.mean();
    means.test = aggregate.test.mean();
    auto row = json_object::object();
    row["position"] = position;
    add_metric_columns(means, row);
    result.push_back(std::move(row));
  }
  return result;
}

json_object metric_names_json(const finished_run& run) {
  metric_aggregate all;
  for (const auto& row : run.rows)
    all.add(row);
  return std::vector(all.names.begin(), all.names.end());
}

json_object rounds_json(const finished_run& run) {
  auto result = json_object::array();
  for (const auto& row : run.rounds)
    result.push_back(
      {{"step", row.step},
       {"consensus_distance", json_real(row.consensus_distance)}});
  return result;
}

json_object protocol_metrics_json(const finished_run& run) {
  auto result = json_object::array();
  for (const auto& number : run.numbers)
    if (number.name != "staleness"
        && number.name != "steps_ahead") // histograms
      result.push_back({{"node", number.node},
                        {"position", number.position},
                        {"name", number.name},
                        {"subject", number.subject},
                        {"value", json_real(number.value)}});
  return result;
}

json_object views_json(const finished_run& run) {
  auto result = json_object::array();
  for (const auto& view : run.views)
    result.push_back(
      {{"view", view.number},
       {"time", std::chrono::duration<double>(view.time).count()},
       {"from_step", view.from_step},
       {"members", view.live_nodes},
       {"cause", view.cause}});
  return result;
}

/// Maps each role to the end (exclusive) of its range of node ids.
json_object roles_json(const node_roles& roles) {
  auto result = json_object::object();
  int64_t first = 0;
  for (auto count : {roles.training_nodes, roles.servers, roles.sites}) {
    if (count > 0)
      result[std::string{roles.role_of(first)}] = first + count;
    first += count;
  }
  return result;
}

} // namespace

/// JSON has no NaN or infinity, so these become {"$real": "nan"} and the like.
json_object json_real(const std::optional<double>& value) {
  if (!value || std::isfinite(*value))
    return json_number(value);
  return {{"$real", fmt::format("{}", *value)}};
}

json_object metrics_json(const finished_run& run) {
  auto results = final_metrics_of(run);
  auto costs = cost_curves_of(run);
  // Keep "program_version" first: report/data.py searches the program's output
  // for that key to find the start of the JSON.
  return {{"program_version", version_text()},
          {"source", run.source.string()},
          {"recording", run.recording.string()},
          {"scenario", run.scenario},
          {"settings", settings_json(run)},
          {"name", run.name},
          {"protocol", run.protocol},
          {"model", run.outline.model},
          {"dataset", run.outline.dataset},
          {"topology", run.outline.topology},
          {"clock", run.clock},
          {"seed", run.seed},
          {"nodes", run.nodes},
          {"roles", roles_json(run.outline.roles)},
          {"nodes_text", run.outline.describe_nodes()},
          {"unit", unit_name(run.unit)},
          {"planned_length", run.length},
          {"status", run.status},
          {"problem", run.problem},
          {"warnings", run.warnings},
          {"version", run.version},
          {"kernels", run.arithmetic},
          {"started", run.started},
          {"wall_seconds", json_real(run.wall_seconds)},
          {"processes", run.processes.value_or(1)},
          {"has_scenario_changes", run.has_scenario_changes},
          {"excluded_nodes", run.excluded_nodes},
          {"metrics", metric_names_json(run)},
          {"primary_metric", results.primary.name},
          {"final", final_json(run, results)},
          {"throughput", run.throughput},
          {"epsilon", json_real(run.epsilon)},
          {"target_note", run.outline.target_note},
          {"host_profile", run.outline.host_profile},
          {"rows", rows_json(run, costs)},
          {"curves", cost_curves_json(costs)},
          {"means", means_json(run)},
          {"rounds", rounds_json(run)},
          {"protocol_metrics", protocol_metrics_json(run)},
          {"views", views_json(run)},
          {"availability", run.attendance}};
}

} // namespace caps
