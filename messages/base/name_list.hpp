#pragma once

#include <cstddef>
#include <string>
#include <vector>

namespace caps {

/// Lists names for an error or a warning: `"a", "b" and 7 more`, or `none`.
/// Escapes control characters and invalid UTF-8.
std::string name_list(const std::vector<std::string>& names,
                      size_t shown_max = 5);

} // namespace caps
