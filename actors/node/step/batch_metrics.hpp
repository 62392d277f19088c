#pragma once

#include "messages/types.hpp"
#include "models/nets/net.hpp"

#include <chrono>
#include <cstdint>

namespace caps {

class state_visitor;

/// Accumulates a node's training loss, accuracy, task metrics and compute time
/// between two reports to the evaluator. The node adds each batch, and
/// `node_reporter` moves the means into the next report.
class batch_metrics {
public:
  /// Adds a batch, weighted by `summary.weight()`.
  void add(const gradient_summary& summary);

  /// At a server, these add a worker's batch or the loss of a function of the
  /// server itself. The two may measure different things, so the server's own
  /// losses count only in a report without any of the workers.
  void add_of_worker(const gradient_summary& summary);
  void add_of_server(const gradient_summary& summary);

  /// Adds named metrics with the given weight, without counting any samples.
  void add_metrics(const named_metrics& means, double weight);

  /// Adds the time of a gradient computation, and the mini-batches that it
  /// trained on.
  void add_computation(std::chrono::nanoseconds time, int64_t batches);

  /// Writes the means to `report` and resets the accumulator. Loss and
  /// accuracy are NaN if they are undefined.
  void move_to(evaluation_report& report, const data_shape& shape);

  void visit_state(state_visitor& visitor);

private:
  void add_metric(const std::string& name, double mean, double weight);

  double loss_ = 0;
  int64_t correct_ = 0;
  int64_t samples_ = 0;
  /// Sum of the batches' weights; differs from `samples_` if they are
  /// fractional.
  double weight_ = 0;
  /// Sums of the task's metrics, and the number of samples in each.
  named_metrics metric_sums_;
  named_metrics metric_samples_;
  std::chrono::nanoseconds compute_time_{0};
  int64_t batches_ = 0;
  /// The part of `samples_` from `add_of_server`: all or none.
  int64_t server_samples_ = 0;
};

/// Returns the number of correct predictions that protocols see. A task's
/// "accuracy" metric is rounded to whole samples.
int64_t correct_predictions(const gradient_summary& summary);

} // namespace caps
