// Finds the forks that were made of a recording earlier. A recording does not
// list its forks, so this asks the runs nearby for their parents.

#include "runtime/reporting/viewer/saved_forks.hpp"

#include "messages/base/errors.hpp"

#include <system_error>

namespace caps {

std::map<std::filesystem::path, fork_parent>
find_saved_forks(const std::filesystem::path& recording) {
  namespace fs = std::filesystem;
  std::map<fs::path, fork_parent> result;
  std::error_code missing;
  auto own = fs::canonical(recording, missing);
  if (missing)
    return result;
  for (const auto& folder : {fs::path{"runs"}, own.parent_path().parent_path()})
    for (const auto& entry : fs::directory_iterator{folder, missing}) {
      auto path = fs::canonical(entry.path() / "run.caps", missing);
      if (missing || !entry.path().filename().string().contains("-fork")
          || result.contains(path))
        continue;
      try {
        recording_file file{path};
        if (auto parent = find_parent(file); parent && parent->recording == own)
          result.emplace(path, *parent);
      } catch (const error&) { // NOLINT(bugprone-empty-catch)
        // Another run's damaged recording is no concern of this one.
      }
    }
  return result;
}

} // namespace caps
