#pragma once

#include "actors/observation/event_sink.hpp"
#include "runtime/recording/store/rows.hpp"

namespace caps {

/// Converts a completed event to a row of the `event` table.
/// @param wall wall-clock nanoseconds since the recording began
event_row row_of(const event_end& x, int64_t wall);

} // namespace caps
