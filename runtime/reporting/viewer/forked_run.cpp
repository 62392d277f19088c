// Starts a fork for the viewer: a new run, in a child process, that repeats a
// recording up to event `after` and then continues with other settings. Returns
// as soon as the new recording is readable. `plugins` holds the viewer's
// `--plugin` and `--trust` arguments.

#include "runtime/reporting/viewer/forked_run.hpp"

#include "runtime/recording/format/recording_file.hpp"
#include "runtime/reporting/outputs/output_directory.hpp"

namespace caps {

std::filesystem::path begin_fork(background_runs& runs,
                                 const std::filesystem::path& recording,
                                 int64_t after,
                                 const std::vector<std::string>& settings,
                                 const std::vector<std::string>& plugins) {
  auto name = recording_file{recording}.meta("scenario_name").value_or("run");
  auto out = default_output_directory(name + "-fork");
  std::vector<std::string> arguments{"fork",  recording.string(),
                                     "--at",  std::to_string(after),
                                     "--out", out.string()};
  arguments.insert(arguments.end(), plugins.begin(), plugins.end());
  for (const auto& setting : settings)
    arguments.push_back("--set=" + setting);
  runs.begin(std::move(arguments), out / "run.caps");
  return out / "run.caps";
}

} // namespace caps
