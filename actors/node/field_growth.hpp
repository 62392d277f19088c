#pragma once

#include <string_view>

// The growth of a field is its number of elements for the target model, divided
// by that for the proxy. See `message_projection`.

namespace caps {

/// In place of a growth: the field keeps its elements and also its dtype.
inline constexpr double no_growth = -1;

/// A scalar with this prefix gives the growth of the field whose name follows.
/// Groups add it to a field whose content differs between operations. It is
/// removed before the message is sent.
inline constexpr std::string_view growth_prefix = "@growth of ";

} // namespace caps
