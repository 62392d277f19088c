// Suggests the name that a user of the debugger probably meant.

#include "runtime/recording/format/near_miss.hpp"

#include "messages/base/registry.hpp"

namespace caps {

std::string near_miss(std::string_view word,
                      const std::vector<std::string>& names) {
  auto result = nearest(word, names);
  if (!result.empty())
    return result;
  for (const auto& name : names)
    if (name.contains(word) && (result.empty() || name.size() < result.size()))
      result = name;
  return result;
}

std::string suggestion_for(std::string_view word,
                           const std::vector<std::string>& names) {
  auto close = near_miss(word, names);
  return close.empty() ? "" : " (did you mean '" + close + "'?)";
}

} // namespace caps
