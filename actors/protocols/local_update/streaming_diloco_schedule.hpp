#pragma once

#include <cstddef>
#include <cstdint>

namespace caps {

/// Synchronization schedule of Streaming DiLoCo, shared by workers and servers.
/// Each fragment is synchronized every `steps` updates, at evenly staggered
/// offsets.
///
/// Every fragment is also synchronized at the final update, so that no progress
/// is lost. A round that would leave less than a full round is extended to the
/// end of the run.
struct fragment_schedule {
  /// Number of fragments, P.
  int64_t fragments = 1;
  /// Updates between two synchronizations of a fragment, H.
  int64_t steps = 1;
  /// Total updates in the run.
  int64_t total = 1;

  /// Returns the update count at which `fragment` is next synchronized.
  /// @param updates update count at its previous synchronization, or 0
  /// @pre updates < total
  int64_t next(size_t fragment, int64_t updates) const noexcept {
    auto place = (static_cast<int64_t>(fragment) + 1) * steps / fragments;
    // The first number above `updates` congruent to `place` modulo `steps`.
    auto ahead = (place - updates) % steps;
    auto result = updates + (ahead > 0 ? ahead : ahead + steps);
    return result + steps > total ? total : result;
  }
};

} // namespace caps
