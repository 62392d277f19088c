#pragma once

#include <string_view>

// Constants for projecting message sizes to the large model of [target], whose
// costs a run simulates while it trains a small proxy model; see
// `message_projection`. The growth of a message field is its number of elements
// for the target model, divided by its number for the proxy model.

namespace caps {

/// A special growth for fields of fixed size. Unlike a growth of 1, it also
/// keeps the field's dtype.
inline constexpr double no_growth = -1;

/// A scalar with this prefix gives the growth of the field whose name follows.
/// Groups (a protocol's communication patterns, such as a ring) add it to a
/// field whose content differs between operations. It is removed before the
/// message is sent.
inline constexpr std::string_view growth_prefix = "@growth of ";

} // namespace caps
