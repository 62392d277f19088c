#include "runtime/reporting/report/final_metrics.hpp"

#include "runtime/reporting/outputs/metric_format.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>

namespace caps {

final_metrics final_metrics_of(const finished_run& run) {
  final_metrics result;
  auto last = last_rows(run);
  result.metrics = final_aggregate(last, run.excluded_nodes, run.nodes);
  for (const auto& [node, x] : last) {
    result.bytes_sent += x.bytes_sent;
    result.seconds = std::max(result.seconds, x.time);
    if (!run.is_server(x.node))
      result.steps += x.step;
  }
  result.primary = run.selection.primary(result.metrics.names);
  auto served = has_servers(run);
  for (const auto& x : run.rows) {
    if (x.consensus_distance)
      result.consensus_distance = x.consensus_distance;
    if (!x.mean_model.empty())
      result.metrics.mean_model = x.mean_model;
    // Fast workers may get ahead of the run.
    if (!served || run.is_server(x.node))
      result.length = std::max(result.length, x.position);
  }
  return result;
}

progress_unit common_unit(std::span<const finished_run> runs) {
  auto first = runs.empty() ? progress_unit::epoch : runs.front().unit;
  return std::ranges::count(runs, first, &finished_run::unit)
             == std::ssize(runs)
           ? first
           : progress_unit::step;
}

std::vector<metrics_row> cost_rows(const finished_run& run) {
  auto rows = run.rows;
  if (run.unit != progress_unit::round)
    return rows;
  std::ranges::stable_sort(
    rows, {}, [](const metrics_row& x) { return std::pair{x.time, x.node}; });
  std::map<node_id, uint64_t> sent;
  uint64_t total = 0;
  std::vector<metrics_row> result;
  for (const auto& x : rows) {
    total += x.bytes_sent - std::exchange(sent[x.node], x.bytes_sent);
    if (run.is_server(x.node))
      result.emplace_back(x).bytes_sent = total;
  }
  return result;
}

int64_t position_scale(const finished_run& run, progress_unit unit) {
  int64_t result = 1;
  if (unit != run.unit)
    for (const auto& x : run.rows)
      if (!run.is_server(x.node) && x.position > 0)
        result = std::max(result, x.step / x.position);
  return result;
}

std::map<node_id, metrics_row> last_rows(const finished_run& run) {
  std::map<node_id, metrics_row> last;
  for (const auto& x : run.rows)
    last[x.node] = x;
  return last;
}

bool has_servers(const finished_run& run) {
  return std::ranges::any_of(
    run.rows, [&](const metrics_row& x) { return run.is_server(x.node); });
}

std::string name_of(const finished_run& run, node_id node) {
  auto kind = !has_servers(run)     ? "node"
              : run.is_server(node) ? "server"
                                    : "worker";
  return fmt::format("{} {}", kind, node);
}

std::vector<std::string> names_of(std::span<const finished_run> runs) {
  std::map<std::string, int> times;
  for (const auto& x : runs)
    ++times[x.name];
  std::vector<std::string> result;
  for (const auto& x : runs)
    result.push_back(times[x.name] == 1
                       ? x.name
                       : fmt::format("{} ({})", x.name, x.source.string()));
  return result;
}

std::vector<result_column> result_columns(const metric_names& primary,
                                          const metric_names& tested) {
  std::vector<result_column> result;
  for (const auto& name : primary) {
    metric_format format{name};
    auto suffix = (primary.size() > 1 ? ' ' + name : "") + format.unit;
    auto add = [&](const std::string& title, const char* prefix) {
      result.push_back({{title, prefix + name}, name, prefix + name});
    };
    add(format.title("mean test"), "mean_test_");
    add("worst node" + suffix, "worst_test_");
    add("mean model" + suffix, "mean_model_test_");
  }
  for (const auto& name : tested)
    if (!primary.contains(name))
      result.push_back({{metric_format{name}.title("test"), "test_" + name},
                        name,
                        "mean_test_" + name});
  return result;
}

report_table final_table(std::span<const finished_run> runs) {
  std::vector<final_metrics> finals;
  metric_names primary, tested;
  for (const auto& run : runs) {
    const auto& x = finals.emplace_back(final_metrics_of(run));
    primary.insert(x.primary.name);
    tested.merge(x.metrics.test.mean().names());
  }
  auto metrics = result_columns(primary, tested);
  metrics.push_back(
    {{"train loss", "train_loss"}, loss_metric, "mean_train_loss"});
  auto unit = common_unit(runs);
  std::vector<report_column> columns{{"run", "run"},
                                     {"protocol", "protocol"},
                                     {"nodes", "nodes"},
                                     {"seed", "seed"},
                                     {unit_plural(unit), unit_plural(unit)}};
  for (const auto& x : metrics)
    columns.push_back(x.header);
  columns.insert(columns.end(), {{"consensus distance", "consensus_distance"},
                                 {"sent", "bytes_sent"},
                                 {"training time", "virtual_seconds"},
                                 {"wall", "wall_seconds"},
                                 {"status", "status"}});
  report_table result{"final", "Final metrics", columns};
  auto names = names_of(runs);
  for (size_t i = 0; i < runs.size(); ++i) {
    const auto& x = finals[i];
    std::vector cells{cell_of(names[i]), cell_of(runs[i].protocol),
                      cell_of(runs[i].nodes), cell_of(runs[i].seed),
                      cell_of(x.length * position_scale(runs[i], unit))};
    for (const auto& column : metrics)
      cells.push_back(metric_cell(
        column.metric, x.metrics.field(column.field, runs[i].selection)));
    cells.insert(cells.end(),
                 {significant_cell(x.consensus_distance, 4),
                  bytes_cell(static_cast<double>(x.bytes_sent)),
                  seconds_cell(x.seconds), seconds_cell(runs[i].wall_seconds),
                  cell_of(runs[i].status)});
    result.add(std::move(cells));
  }
  return result;
}

report_table node_table(const finished_run& run) {
  auto metrics = final_aggregate(last_rows(run), {}, run.nodes);
  auto trained = metrics.train.mean().names();
  auto tested = metrics.test.mean().names();
  std::vector<report_column> columns{{"node", "node"}, {"steps", "steps"}};
  auto has_epochs = run.unit == progress_unit::epoch;
  if (has_epochs)
    columns.insert(columns.begin() + 1, report_column{"epochs", "epochs"});
  for (const auto& name : trained)
    columns.push_back({metric_format{name}.title("train"), "train_" + name});
  for (const auto& name : tested)
    columns.push_back({metric_format{name}.title("test"), "test_" + name});
  columns.insert(columns.end(), {{"learning rate", "lr"},
                                 {"sent", "bytes_sent"},
                                 {"training time", "virtual_seconds"}});
  report_table result{"nodes", "Final metrics by node", columns};
  for (const auto& [node, x] : last_rows(run)) {
    auto is_excluded = std::ranges::binary_search(run.excluded_nodes, node);
    std::vector cells{
      cell_of(name_of(run, node) + (is_excluded ? " (excluded)" : "")),
      cell_of(x.step)};
    if (has_epochs)
      cells.insert(cells.begin() + 1, cell_of(x.position));
    for (const auto& name : trained)
      cells.push_back(metric_cell(name, x.train.get(name)));
    for (const auto& name : tested)
      cells.push_back(metric_cell(name, x.test.get(name)));
    cells.insert(cells.end(), {significant_cell(x.learning_rate, 4),
                               bytes_cell(static_cast<double>(x.bytes_sent)),
                               seconds_cell(x.time)});
    result.add(std::move(cells));
  }
  return result;
}

} // namespace caps
