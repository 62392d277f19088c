// Recomputes recorded gradients, so that the diagnosis can find a node whose
// gradients are wrong.

#pragma once

#include "runtime/recording/debugger/diagnosis/gradient_history.hpp"
#include "runtime/recording/format/node_states.hpp"

#include <cstdint>
#include <vector>

namespace caps {

/// The nodes that used other gradients than their batches give, as Byzantine
/// nodes do.
struct verification {
  /// Ascending.
  std::vector<int64_t> nodes{};
  /// The index of the first wrong gradient in `gradient_history::records`,
  /// unless `nodes` is empty.
  size_t position = 0;
  gradient_mismatch mismatch{};
};

/// Recomputes the gradients at `positions`, which index
/// `gradient_history::records`, by re-executing the run through `states`.
/// Assumes that a node with a wrong gradient stays wrong, and finds its first
/// one by bisection.
verification verify_gradients(const gradient_history& history,
                              node_states& states,
                              std::vector<size_t> positions);

} // namespace caps
