// Describes a run's settings, outcome and metrics for the Python package, which
// documents the fields in report/data.py. A position numbers an evaluation, a
// view is a change of the set of live nodes, and `target_note` says which
// values are projected to a large simulated model.

#include "runtime/reporting/report/metrics_json.hpp"

#include "runtime/os/version.hpp"
#include "runtime/scenario/toml_file.hpp"

#include <fmt/format.h>

#include <cmath>
#include <iterator>

namespace caps {

namespace {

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
      pairs.push_back(json_object::array({path, toml_value_text(value)}));
    }
  }
}

json_object settings_json(const finished_run& run) {
  auto result = json_object::array();
  flatten_scenario(parse_toml(run.scenario, run.source.string()), "", result);
  return result;
}

/// Returns the last position that any node completed. With servers, only their
/// rows count, because fast workers may get ahead of them.
int64_t completed_length(const finished_run& run) {
  int64_t result = 0;
  for (const auto& row : run.rows)
    if (!run.has_servers() || run.is_server(row.node))
      result = std::max(result, row.position);
  return result;
}

json_object final_json(const finished_run& run, const run_metrics& metrics) {
  auto results = metrics.final_values(run.excluded_nodes);
  metric_column distance{csv_columns::consensus_distance};
  json_object result{{distance.name(), json_real(results.get(distance))},
                     {"bytes_sent", metrics.total_traffic().bytes},
                     {unit_plural(run.unit), completed_length(run)},
                     {"virtual_seconds", json_real(results.time)}};
  // A long run may be shortened, and its totals extrapolated to the full
  // length. Only then is `extrapolated` set, and its totals replace the
  // measured ones.
  for (const auto& [key, value] : run.extrapolated)
    result[key] = value;
  if (!run.extrapolated.empty() && run.length > 0)
    result[unit_plural(run.unit)] = run.length;
  for (const auto& [key, value] : results.fields(run.selection))
    result[key] = json_real(value);
  return result;
}

/// The total bytes that all nodes have sent, by time in seconds.
using traffic_curve = std::map<double, uint64_t>;

uint64_t bytes_at(const traffic_curve& traffic, double time) {
  auto after = traffic.upper_bound(time);
  return after == traffic.begin() ? 0 : std::prev(after)->second;
}

json_object row_json(const metrics_row& row, const traffic_curve& traffic) {
  json_object result{{"node", row.node},
                     {"position", row.position},
                     {"step", row.step},
                     {"time", json_real(row.time)},
                     {"total_bytes", bytes_at(traffic, row.time)}};
  for (const auto& [column, value] : column_values(row))
    if (column.declaration->is_in_csv)
      result[column.name()] = column.declaration->unit == column_unit::number
                                ? json_real(value)
                                : count_json(value);
  return result;
}

/// Describes the charts of the columns that belong to no metric of the model.
json_object charts_json() {
  auto result = json_object::array();
  for (auto column : csv_columns::all)
    if (const auto& chart = column->chart;
        !column->is_per_metric && !chart.tag.empty())
      result.push_back(
        {{"column", column->name},
         {"name", chart.tag},
         {"title", chart.title},
         {"axis", chart.axis},
         {"scale", column->unit == column_unit::bytes ? "bytes"
                   : chart.is_logarithmic             ? "log"
                                                      : "linear"},
         {"is_shared", column->aggregation == column_aggregation::shared},
         {"is_maximum", column->aggregation == column_aggregation::maximum}});
  return result;
}

/// Appends a value and its range to the coordinates of a point.
json_object point_json(json_object point, const column_statistics& statistics) {
  for (auto number : {statistics.value, statistics.min, statistics.max})
    point.push_back(json_real(number));
  return point;
}

/// Adds the rows, each node's last values, and each drawn column's curves by
/// position and by time.
void add_rows_and_curves(const finished_run& run, const run_metrics& metrics,
                         json_object& to) {
  auto traffic = metrics.traffic_by_time(run.rows);
  auto rows = json_object::array(), last = json_object::array();
  for (const auto& row : run.rows)
    rows.push_back(row_json(row, traffic));
  for (const auto& [node, row] : metrics.last_rows())
    last.push_back(row_json(row, traffic));
  auto means = json_object::object(), curves = json_object::object();
  metric_names names{loss_metric};
  for (const auto& [position, mean] : metrics.by_position(run.rows)) {
    names.insert(mean.names.begin(), mean.names.end());
    for (const auto& [name, statistics] : mean.columns)
      if (!parse_metric_column(name)->declaration->chart.tag.empty())
        means[name].push_back(
          point_json(json_object::array({position}), statistics));
  }
  curve_membership membership{
    run.joining, metrics.departures(run.rows, run.views, run.excluded_nodes)};
  for (const auto& entry : means.items()) {
    auto column = parse_metric_column(entry.key()).value();
    for (const auto& [time, statistics] :
         metrics.by_time(run.rows, column, membership))
      curves[entry.key()].push_back(point_json(
        json_object::array({time, bytes_at(traffic, time)}), statistics));
  }
  to["metrics"] = std::vector(names.begin(), names.end());
  to["rows"] = std::move(rows);
  to["last_rows"] = std::move(last);
  to["means"] = std::move(means);
  to["curves"] = std::move(curves);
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

json_object json_real(const std::optional<double>& value) {
  if (!value || std::isfinite(*value))
    return json_number(value);
  return {{"$real", fmt::format("{}", *value)}};
}

json_object metrics_json(const finished_run& run) {
  auto metrics = run.metrics();
  auto primary = run.selection.primary(metrics.final_values({}).names);
  // Keep "program_version" first: report/data.py searches the program's output
  // for that key to find the start of the JSON.
  json_object result{{"program_version", version_text()},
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
                     {"has_parts", !run.outline.roles.owners.empty()},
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
                     {"primary_metric", primary.name},
                     {"final", final_json(run, metrics)},
                     {"throughput", run.throughput},
                     {"epsilon", json_real(run.epsilon)},
                     {"target_note", run.outline.target_note},
                     {"host_profile", run.outline.host_profile},
                     {"states_step_time", run.outline.states_step_time},
                     {"charts", charts_json()},
                     {"rounds", rounds_json(run)},
                     {"protocol_metrics", protocol_metrics_json(run)},
                     {"views", views_json(run)},
                     {"availability", run.attendance}};
  add_rows_and_curves(run, metrics, result);
  return result;
}

} // namespace caps
