#pragma once

// The reserved message fields in which groups send the model's buffers, the
// tensors that no optimizer updates. A group is the member of a role that
// implements a communication pattern, such as a ring. Like all fields whose
// names start with '@', they are never compressed.

namespace caps {

/// The buffers that nodes average, such as BatchNorm statistics, as one vector.
inline constexpr const char* buffers_field = "@buffers";

/// The buffers that are not averaged by default, such as BatchNorm's batch
/// count (`parameter_vector::counters`). They are sent only to servers and site
/// aggregators.
inline constexpr const char* counters_field = "@counters";

} // namespace caps
