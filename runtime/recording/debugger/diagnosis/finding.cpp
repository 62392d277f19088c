// Formats lists such as "nodes 0, 1, 5 and 3 more" for the findings of a
// diagnosis, which explains why a run diverged.

#include "runtime/recording/debugger/diagnosis/finding.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace caps {

std::string listed(const std::string& noun, std::span<const int64_t> numbers,
                   size_t shown_max) {
  auto shown = numbers.first(std::min(numbers.size(), shown_max));
  auto more = numbers.size() - shown.size();
  return fmt::format("{}{} {}{}", noun, numbers.size() == 1 ? "" : "s",
                     fmt::join(shown, ", "),
                     more > 0 ? fmt::format(" and {} more", more) : "");
}

} // namespace caps
