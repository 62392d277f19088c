#pragma once

#include "messages/types.hpp"

#include <array>
#include <cstddef>
#include <cstdint>

namespace caps {

class state_visitor;

/// Detects duplicate messages from one in-neighbor, and marks the neighbor as
/// down after consecutive timeouts. Peers keep one per in-neighbor, and
/// parameter servers one per worker.
class partner {
public:
  explicit partner(node_id id) : id_(id) {}

  node_id id() const noexcept { return id_; }

  /// Whether `is_new` has already accepted this message.
  bool has_seen(const message_stamp& stamp) const;

  /// Records the message and returns false if it is a duplicate.
  bool is_new(const message_stamp& stamp);

  /// Records an arrival. Returns whether the neighbor was marked down.
  bool answered() noexcept;

  /// Records a timeout. Returns whether this marks the neighbor as down.
  bool missed(int64_t missed_max) noexcept;

  /// Marks the neighbor as down. Returns false if it already was.
  bool give_up() noexcept;

  /// Whether the node has stopped waiting for this neighbor.
  bool down() const noexcept { return down_; }

  void visit_state(state_visitor& visitor);

private:
  /// Size of the deduplication window. A duplicate that arrives more than this
  /// many messages later counts as new.
  static constexpr size_t window_size = 16;

  node_id id_;
  std::array<uint64_t, window_size> seen_{};
  size_t next_seen_ = 0;
  int64_t missed_in_a_row_ = 0;
  bool down_ = false;
};

} // namespace caps
