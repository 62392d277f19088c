// Finds the files of published datasets, such as MNIST, on this host.

#include "models/data/data_search.hpp"

#include "messages/base/errors.hpp"
#include "models/data/published_data.hpp"

#include <fmt/format.h>

#include <filesystem>

namespace caps {

namespace {

/// Returns the candidates in order of preference. `chosen` marks those that
/// come from the user's `data.path`, whose files need not be the official ones.
std::vector<data_directory> search_directories(const data_source& source,
                                               const dataset_search& search) {
  std::vector<data_directory> result;
  auto add = [&](const std::filesystem::path& base, bool chosen) {
    result.push_back({(base / search.name).string(), chosen});
    for (const auto& subfolder : search.subdirectories)
      result.push_back({(base / subfolder).string(), chosen});
    result.push_back({base.string(), chosen});
  };
  if (!source.path.empty()) {
    add(source.path, true);
    return result;
  }
  add(data_folder(), false);
  if (!search.system_directory.empty())
    result.push_back({search.system_directory, false});
  return result;
}

} // namespace

data_directory find_data(const data_source& source,
                         const dataset_search& search) {
  std::vector<std::string> searched;
  for (const auto& place : search_directories(source, search)) {
    if (find_file(place.path, search.probe))
      return place;
    searched.push_back(place.path);
  }
  throw data_error(fmt::format(
    "no {} data: {} not found in {}; {}run 'caps_runtime download {}'; {}",
    search.dataset, search.probe.front(), join(searched),
    source.path.empty() ? "" : "correct data.path, or remove it and ",
    search.name, offline_instructions(search.name)));
}

std::optional<std::string> find_file(const std::string& folder,
                                     const std::vector<std::string>& names) {
  std::error_code ignored; // skip unreadable directories
  for (const auto& name : names) {
    auto path = std::filesystem::path{folder} / name;
    if (std::filesystem::is_regular_file(path, ignored))
      return path.string();
  }
  return std::nullopt;
}

std::string require_file(const std::string& folder,
                         const std::vector<std::string>& names) {
  if (auto path = find_file(folder, names))
    return *path;
  throw data_error(
    fmt::format("'{}' does not contain {}", folder, names.front()));
}

} // namespace caps
