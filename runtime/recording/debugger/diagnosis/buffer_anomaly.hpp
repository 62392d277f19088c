#pragma once

#include "runtime/recording/debugger/diagnosis/gradient_history.hpp"
#include "runtime/recording/format/node_states.hpp"

#include <cstdint>
#include <optional>

// Lets the diagnosis detect exploding buffers. Batch normalization hides an
// extreme sample from the loss and the gradient. Such a sample ruins only the
// running statistics, and with them the evaluation.

namespace caps {

/// The events between which the buffers of a node exploded.
struct buffer_anomaly {
  int64_t after = 0;
  int64_t until = 0;
};

/// Searches the recorded snapshots and the log for the first explosion of a
/// node's buffers. Needs no re-execution.
std::optional<buffer_anomaly> find_buffer_anomaly(recording_file& file);

/// The gradient computation that made the buffers explode.
struct buffer_jump {
  /// An index into `gradient_history::records`.
  size_t position = 0;
  /// The largest magnitude in the node's buffers before and after it.
  double before = 0;
  double after = 0;
  /// The magnitude above which they count as abnormal.
  double limit = 0;
};

/// Re-executes the events of an anomaly. Returns `nullopt` if the buffers grew
/// gradually.
std::optional<buffer_jump> find_buffer_jump(const gradient_history& history,
                                            node_states& states,
                                            const buffer_anomaly& anomaly);

} // namespace caps
