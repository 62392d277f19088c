#pragma once

#include "actors/node/edge_changes.hpp"
#include "actors/node/node_context.hpp"

#include <cstdint>
#include <optional>
#include <vector>

namespace caps {

/// Recovers replicas of neighbors' parameters that are updated by one
/// compressed delta per step, where a lost delta would leave a replica wrong
/// for good.
///
/// A receiver that finds a gap in the steps stops using the replica and
/// requests a full copy, repeatedly until one arrives. The request replaces one
/// of its own deltas, so it sends a full copy afterward. A one-way edge cannot
/// carry a request: there the loss is only reported.
class replica_sync {
public:
  /// A request travels as a `parameters` message without weights.
  enum class content : uint8_t { delta, full_copy, request };

  explicit replica_sync(node_context& node);

  /// @param first_step step in the stamp of each neighbor's first message
  /// @param joins_late whether all edges start with full copies
  void begin(int64_t first_step, bool joins_late);

  /// New edges start with full copies.
  void edges_changed(const edge_changes& x);

  /// Decides what to send now to out-neighbor number `index`.
  content next_message(size_t index);

  /// Records a message of in-neighbor number `index`. Returns whether to apply
  /// it to the replica.
  bool receive(size_t index, int64_t step, content kind);

  /// The same for a full copy or a request.
  bool receive(size_t index, const parameters& x);

  /// Whether the replica of in-neighbor number `index` may be used.
  bool is_valid(size_t index) const { return sources_[index].valid; }

  /// Whether no later message of that neighbor has been recorded.
  bool is_newest(size_t index, int64_t step) const {
    return step + 1 == sources_[index].expected;
  }

  /// Position of an in-neighbor among the out-neighbors, if it is one.
  std::optional<size_t> reverse_edge(size_t index) const;

  void visit_state(state_visitor& visitor);

private:
  /// A delta that this many later ones have overtaken counts as lost.
  static constexpr int64_t reorder_window = 8;

  struct source {
    /// Step of the next message in order; negative if unknown.
    int64_t expected = -1;
    /// Step of the last full copy.
    int64_t base = -1;
    /// Steps whose deltas the replica lacks.
    std::vector<int64_t> missing{};
    bool valid = true;
    bool loss_reported = false;
  };

  static source without_replica() { return {.missing = {-reorder_window}}; }

  void recover(size_t index);

  node_context& node_;
  /// By in-neighbor.
  std::vector<source> sources_;
  /// By out-neighbor.
  std::vector<bool> full_copy_due_;
  std::vector<bool> request_due_;
};

} // namespace caps
