// Lists names for an error or a warning: `"a", "b" and 7 more`, or `none`. The
// names may come from untrusted files, so control characters are escaped.

#include "messages/base/name_list.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace caps {

std::string name_list(const std::vector<std::string>& names, size_t shown_max) {
  std::string result = names.empty() ? "none" : "";
  for (size_t i = 0; i < std::min(names.size(), shown_max); ++i)
    result += fmt::format("{}{:?}", i > 0 ? ", " : "", abbreviated(names[i]));
  if (names.size() > shown_max)
    result += fmt::format(" and {} more", names.size() - shown_max);
  return result;
}

std::string abbreviated(std::string_view text) {
  size_t size = 100;
  if (text.size() <= size)
    return std::string{text};
  // Cut before a UTF-8 character, and not before one of its continuation bytes.
  while (size > 0 && (text[size] & 0xc0) == 0x80)
    --size;
  return fmt::format("{}...", text.substr(0, size));
}

} // namespace caps
