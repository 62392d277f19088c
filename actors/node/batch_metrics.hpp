#pragma once

#include "messages/types.hpp"

#include <cstdint>

namespace caps {

class state_visitor;

/// Accumulates training loss and accuracy over the batches since the last
/// snapshot.
class batch_metrics {
public:
  /// Adds a batch.
  /// @param loss mean loss per sample
  /// @param correct number of correctly classified samples
  void add(double loss, int64_t correct, int64_t samples) {
    loss_ += loss * static_cast<double>(samples);
    correct_ += correct;
    samples_ += samples;
  }

  /// Writes loss and accuracy to `x` (NaN if undefined) and resets the
  /// accumulator.
  /// @param classes 0 for regression, which has no accuracy
  void move_to(node_snapshot& x, int64_t classes);

  void visit_state(state_visitor& visitor);

private:
  double loss_ = 0;
  int64_t correct_ = 0;
  int64_t samples_ = 0;
};

} // namespace caps
