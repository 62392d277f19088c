#pragma once

#include "actors/node/node_parts.hpp"

#include <string>

namespace caps {

/// Checks a node's model, and gathers the results that `node_reporter` sends.
class node_results {
public:
  explicit node_results(node_parts& parts) : parts_(parts) {}

  /// Reports the model and the training, traffic and protocol metrics.
  void report(node_reporter::trigger when);

  /// Reports the results for an evaluation by time (a cut), after `position`
  /// periods of `evaluation.every`. Fails the node instead if its model is
  /// not finite.
  void report_cut(int64_t position);

  /// If the privacy budget is spent, sends the next timed report early, which
  /// ends the run. Otherwise the node would take steps with zero gradients
  /// until the end of the time interval.
  void report_if_budget_is_spent();

  /// Returns whether weights and buffers are finite; fails the node otherwise.
  /// A Byzantine node always passes, and so does one whose model [privacy]
  /// withholds.
  bool ensure_finite(const std::string& when);

private:
  node_parts& parts_;
};

} // namespace caps
