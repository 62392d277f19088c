#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// Lists names for an error or a warning: `"a", "b" and 7 more`, or `none`.
/// Escapes control characters and invalid UTF-8, and abbreviates long names.
std::string name_list(const std::vector<std::string>& names,
                      size_t shown_max = 5);

/// Returns the first 100 bytes or so of a longer text, followed by "...", so
/// that a message does not quote megabytes.
std::string abbreviated(std::string_view text);

} // namespace caps
