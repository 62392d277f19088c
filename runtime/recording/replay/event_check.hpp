#pragma once

#include "runtime/recording/store/rows.hpp"

#include <string>
#include <vector>

namespace caps {

/// Compares a replayed event with the recorded one and returns each differing
/// column as "name: recorded, replayed". Ignores `wall`, which always differs,
/// and the result columns of an incomplete event (see `is_incomplete`).
std::vector<std::string> differences(const event_row& recorded,
                                     const event_row& now);

/// Describes an event, e.g. "event 118 (gradient from node 2 to node 3)".
std::string event_text(const event_row& x);

} // namespace caps
