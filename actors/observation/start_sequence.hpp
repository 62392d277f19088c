#pragma once

#include <cstdint>

namespace caps {

/// A node's start event records how the node started, in its
/// `message_stamp::sequence`, so that a replay starts it in the same way. A
/// normal start has 0. This value means that the node's process has restarted.
inline constexpr uint64_t restart_sequence = 1;

/// Replaces `restart_sequence` if the node has the retained state of its
/// previous incarnation, whose process was cut off from the run, and saved that
/// state before it exited.
inline constexpr uint64_t inherited_start_sequence = 2;

/// The value for a node that joins late, unless its process restarted.
inline constexpr uint64_t late_join_sequence = 3;

} // namespace caps
