#pragma once

#include <cstdint>

namespace caps {

/// The `message_stamp::sequence` of the start event of a node whose process
/// restarted. Only nodes that start offline have a value other than 0.
inline constexpr uint64_t restart_sequence = 1;

/// Replaces `restart_sequence` if the node has the retained state of its
/// previous incarnation (`node::inherit`).
inline constexpr uint64_t inherited_start_sequence = 2;

/// The value for a node that joins late, unless its process restarted.
inline constexpr uint64_t late_join_sequence = 3;

} // namespace caps
