// Lists a directory, and locates the user's cache and state directories by the
// XDG conventions.

#include "messages/base/files.hpp"

#include "messages/base/errors.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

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

namespace {

std::filesystem::path xdg_folder(const char* variable_name,
                                 const char* in_home) {
  auto variable = [](const char* name) -> std::filesystem::path {
    auto value = std::getenv(name);
    return value == nullptr ? "" : value;
  };
  if (auto own = variable(variable_name); own.is_absolute())
    return own / "caps";
  if (auto home = variable("HOME"); home.is_absolute())
    return home / in_home / "caps";
  return {};
}

} // namespace

std::filesystem::path cache_folder() {
  return xdg_folder("XDG_CACHE_HOME", ".cache");
}

std::filesystem::path state_folder() {
  return xdg_folder("XDG_STATE_HOME", ".local/state");
}

} // namespace caps
