#include "runtime/reporting/report/final_metrics.hpp"

#include "runtime/reporting/outputs/weighted_mean.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>

namespace caps {

final_metrics final_metrics_of(const finished_run& run) {
  final_metrics result;
  weighted_mean accuracy, test_loss, train_loss;
  for (const auto& x : last_rows(run)) {
    accuracy.add(x.test.accuracy);
    test_loss.add(x.test.loss);
    result.bytes_sent += x.bytes_sent;
    result.seconds = std::max(result.seconds, x.time);
    if (x.test.accuracy)
      result.worst_test_accuracy
        = std::min(*x.test.accuracy, result.worst_test_accuracy.value_or(1));
    if (run.is_server(x.node))
      continue;
    train_loss.add(x.train.loss, train_weight(x));
    result.steps += x.step;
  }
  result.mean_test_accuracy = accuracy.value();
  result.mean_test_loss = test_loss.value();
  result.mean_train_loss = train_loss.value();
  auto served = has_servers(run);
  for (const auto& x : run.rows) {
    if (x.consensus_distance)
      result.consensus_distance = x.consensus_distance;
    if (x.mean_model_accuracy)
      result.mean_model_accuracy = x.mean_model_accuracy;
    // Fast workers may complete more epochs than the run has.
    if (!served || run.is_server(x.node))
      result.epochs = std::max(result.epochs, x.epoch);
  }
  return result;
}

std::vector<metrics_row> last_rows(const finished_run& run) {
  std::map<node_id, metrics_row> last;
  for (const auto& x : run.rows)
    last[x.node] = x;
  std::vector<metrics_row> result;
  for (const auto& [node, x] : last)
    result.push_back(x);
  return result;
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

report_table final_table(std::span<const finished_run> runs) {
  report_table result{"final",
                      "Final metrics",
                      {{"run", "run"},
                       {"protocol", "protocol"},
                       {"nodes", "nodes"},
                       {"seed", "seed"},
                       {"epochs", "epochs"},
                       {"mean test acc %", "mean_test_acc"},
                       {"worst node %", "worst_test_acc"},
                       {"mean model %", "mean_model_test_acc"},
                       {"test loss", "test_loss"},
                       {"train loss", "train_loss"},
                       {"consensus distance", "consensus_distance"},
                       {"sent", "bytes_sent"},
                       {"training time", "virtual_seconds"},
                       {"wall", "wall_seconds"},
                       {"status", "status"}}};
  auto names = names_of(runs);
  for (size_t i = 0; i < runs.size(); ++i) {
    auto x = final_metrics_of(runs[i]);
    result.add(
      {cell_of(names[i]), cell_of(runs[i].protocol), cell_of(runs[i].nodes),
       cell_of(runs[i].seed), cell_of(x.epochs),
       cell_of(x.mean_test_accuracy, 2, 100),
       cell_of(x.worst_test_accuracy, 2, 100),
       cell_of(x.mean_model_accuracy, 2, 100), cell_of(x.mean_test_loss, 4),
       cell_of(x.mean_train_loss, 4), significant_cell(x.consensus_distance, 4),
       bytes_cell(static_cast<double>(x.bytes_sent)), seconds_cell(x.seconds),
       seconds_cell(runs[i].wall_seconds), cell_of(runs[i].status)});
  }
  return result;
}

report_table node_table(const finished_run& run) {
  report_table result{"nodes",
                      "Final metrics by node",
                      {{"node", "node"},
                       {"epochs", "epochs"},
                       {"steps", "steps"},
                       {"train loss", "train_loss"},
                       {"train acc %", "train_acc"},
                       {"test loss", "test_loss"},
                       {"test acc %", "test_acc"},
                       {"learning rate", "lr"},
                       {"sent", "bytes_sent"},
                       {"training time", "virtual_seconds"}}};
  for (const auto& x : last_rows(run))
    result.add(
      {cell_of(name_of(run, x.node)), cell_of(x.epoch), cell_of(x.step),
       cell_of(x.train.loss, 4), cell_of(x.train.accuracy, 2, 100),
       cell_of(x.test.loss, 4), cell_of(x.test.accuracy, 2, 100),
       significant_cell(x.learning_rate, 4),
       bytes_cell(static_cast<double>(x.bytes_sent)), seconds_cell(x.time)});
  return result;
}

} // namespace caps
