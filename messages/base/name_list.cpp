// Lists names for an error or a warning: `"a", "b" and 7 more`, or `none`. The
// names may come from untrusted files, so control characters are escaped.

#include "messages/base/name_list.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace caps {

std::string name_list(const std::vector<std::string>& names, size_t shown_max) {
  std::string result = names.empty() ? "none" : "";
  for (size_t i = 0; i < std::min(names.size(), shown_max); ++i)
    result += fmt::format("{}{:?}", i > 0 ? ", " : "", names[i]);
  if (names.size() > shown_max)
    result += fmt::format(" and {} more", names.size() - shown_max);
  return result;
}

} // namespace caps
