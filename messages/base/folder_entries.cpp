#include "messages/base/folder_entries.hpp"

#include "messages/base/errors.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace caps {

std::vector<std::filesystem::path>
folder_entries(const std::filesystem::path& folder) {
  std::error_code problem;
  std::vector<std::filesystem::path> result;
  for (const auto& entry : std::filesystem::directory_iterator{folder, problem})
    result.push_back(entry.path());
  if (problem)
    throw data_error(fmt::format("{}: cannot be read: {}", folder.string(),
                                 problem.message()));
  std::ranges::sort(result);
  return result;
}

} // namespace caps
