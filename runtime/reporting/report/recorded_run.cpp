// Builds a `finished_run` from a recording instead of a run directory.

#include "runtime/reporting/report/finished_run.hpp"

#include "models/base/errors.hpp"
#include "runtime/os/cpu_kernels.hpp"
#include "runtime/recording/format/query.hpp"
#include "runtime/recording/format/recording_file.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <charconv>
#include <cmath>
#include <tuple>
#include <utility>

namespace caps {

namespace {

/// A row of the table `metric`.
struct recorded_metric {
  node_id node = no_node;
  std::optional<int64_t> epoch;
  std::optional<int64_t> step;
  double time = 0;
  std::string name;
  std::optional<double> value;
};

uint64_t rounded_count(const std::optional<double>& x) {
  return static_cast<uint64_t>(std::llround(std::max(0., x.value_or(0))));
}

/// Reassembles individual recorded metrics into rows.
class row_collector {
public:
  explicit row_collector(finished_run& to) : to_(to) {}

  void take(const recorded_metric& x) {
    if (x.node == no_node)
      take_global_metric(x);
    else if (x.name.starts_with("edge."))
      take_edge(x);
    else if (!take_row(x))
      take_protocol_metric(x);
  }

private:
  void take_global_metric(const recorded_metric& x) {
    if (x.name == "consensus_distance")
      to_.rounds.push_back({x.step.value_or(0), x.time, x.value.value_or(0)});
  }

  /// Parses "edge.<metric>.<neighbor>".
  void take_edge(const recorded_metric& x) {
    auto end = x.name.rfind('.');
    auto what = x.name.substr(5, end > 5 ? end - 5 : 0);
    node_id other = no_node;
    std::from_chars(x.name.data() + end + 1, x.name.data() + x.name.size(),
                    other);
    auto epoch = x.epoch.value_or(0);
    auto [place, is_new]
      = edges_.try_emplace({epoch, x.node, other}, to_.edges.size());
    if (is_new)
      to_.edges.push_back({epoch, x.node, other, std::nullopt, 0, 0, 0});
    auto& edge = to_.edges[place->second];
    if (what == "distance")
      edge.distance = x.value;
    else if (what == "bytes_sent")
      edge.bytes_sent = rounded_count(x.value);
    else if (what == "messages_sent")
      edge.messages_sent = rounded_count(x.value);
    else if (what == "missed")
      edge.missed = rounded_count(x.value);
  }

  /// Stores a column of metrics.csv; returns false for other metrics.
  bool take_row(const recorded_metric& x) {
    metrics_row unused;
    auto known = field(unused, x.name) != nullptr || x.name == "bytes_sent"
                 || x.name == "messages_sent" || x.name == "train_samples";
    if (!known)
      return false;
    auto [place, is_new]
      = rows_.try_emplace({x.node, x.epoch.value_or(0)}, to_.rows.size());
    if (is_new) {
      metrics_row row;
      row.node = x.node;
      row.epoch = x.epoch.value_or(0);
      row.step = x.step.value_or(0);
      row.time = x.time;
      to_.rows.push_back(row);
    }
    auto& row = to_.rows[place->second];
    if (x.name == "bytes_sent")
      row.bytes_sent = rounded_count(x.value);
    else if (x.name == "messages_sent")
      row.messages_sent = rounded_count(x.value);
    else if (x.name == "train_samples")
      row.train_samples = static_cast<int64_t>(rounded_count(x.value));
    else
      *field(row, x.name) = x.value;
    return true;
  }

  static std::optional<double>* field(metrics_row& x, const std::string& name) {
    const std::pair<const char*, std::optional<double>*> all[]{
      {"train_loss", &x.train.loss},
      {"train_acc", &x.train.accuracy},
      {"val_loss", &x.validation.loss},
      {"val_acc", &x.validation.accuracy},
      {"test_loss", &x.test.loss},
      {"test_acc", &x.test.accuracy},
      {"consensus_distance", &x.consensus_distance},
      {"mean_model_test_acc", &x.mean_model_accuracy},
      {"lr", &x.learning_rate}};
    for (const auto& [own, place] : all)
      if (name == own)
        return place;
    return nullptr;
  }

  /// Parses "<metric>[.<subject>][.<histogram bin>]". Only staleness and
  /// steps_ahead have bins.
  void take_protocol_metric(const recorded_metric& x) {
    protocol_metric_row result{
      x.node, x.epoch.value_or(0), x.step.value_or(0), x.time, x.name, "",
      0,      x.value.value_or(0)};
    if (auto end = x.name.find('.'); end != std::string::npos) {
      result.name = x.name.substr(0, end);
      result.of = x.name.substr(end + 1);
    }
    if (result.name == "staleness" || result.name == "steps_ahead") {
      auto end = result.of.rfind('.');
      if (end != std::string::npos) {
        std::from_chars(result.of.data() + end + 1,
                        result.of.data() + result.of.size(), result.at);
        result.of.resize(end);
      }
    }
    to_.numbers.push_back(std::move(result));
  }

  finished_run& to_;
  std::map<std::pair<node_id, int64_t>, size_t> rows_;
  std::map<std::tuple<int64_t, node_id, node_id>, size_t> edges_;
};

void read_end(recording_file& file, finished_run& to) {
  auto ended = file.meta("ended");
  auto end = nlohmann::json::parse(ended.value_or("null"), nullptr, false);
  if (!end.is_object()) {
    to.problem
      = "the run is in progress or was killed: its recording is incomplete";
    return;
  }
  to.ended = true;
  auto code = end.value("code", 0);
  to.status = end.value("status", run_status(static_cast<exit_code>(code)));
  to.warnings = end.value("warnings", std::vector<std::string>{});
  if (code != 0)
    to.problem = fmt::format("the run ended with code {}: {}", code,
                             end.value("text", "unknown error"));
}

} // namespace

finished_run read_recorded_run(recording_file& file) {
  finished_run result;
  result.source = file.path();
  result.recording = file.path();
  auto scenario = file.meta("scenario");
  if (!scenario)
    throw data_error(fmt::format("{}: the recording contains no scenario",
                                 file.path().string()));
  result.scenario = *scenario;
  read_scenario_metadata(file.path().string() + " (scenario)", result);
  read_recorded_metadata(file, result);
  read_end(file, result);
  row_collector rows{result};
  query q{file, "SELECT node, epoch, step, time, name, value FROM metric ORDER "
                "BY id"};
  while (q.next()) {
    recorded_metric x;
    x.node = static_cast<node_id>(q.integer(0).value_or(no_node));
    x.epoch = q.integer(1);
    x.step = q.integer(2);
    x.time = static_cast<double>(q.integer(3).value_or(0)) / 1e9;
    x.name = q.text(4);
    x.value = q.real(5);
    rows.take(x);
  }
  return result;
}

void read_recorded_metadata(recording_file& file, finished_run& to) {
  to.version = file.meta("version").value_or(to.version);
  to.started = file.meta("started").value_or("");
  to.has_scenario_changes = file.meta("changes").has_value();
  if (auto x = file.meta("arithmetic"))
    to.arithmetic = parse_cpu_kernels(*x).text();
}

} // namespace caps
