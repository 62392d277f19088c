// Manages the runs started from the viewer, forks and the demo of the guided
// tour, each in a child process. `begin` returns as soon as the new recording
// is readable, so that the page can follow the run live. Only for the tour does
// it wait until the run has ended.

#include "runtime/reporting/viewer/background_runs.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/files.hpp"
#include "messages/base/line_wrap.hpp"
#include "runtime/recording/format/recording_file.hpp"
#include "runtime/reporting/outputs/output_directory.hpp"

#include <fmt/format.h>

#include <cerrno>
#include <cstring>
#include <thread>

#include <fcntl.h>
#include <unistd.h>

namespace caps {

namespace {

namespace fs = std::filesystem;

/// Time for an interrupted run to save its results.
constexpr auto grace = std::chrono::seconds{20};
constexpr auto run_poll_interval = std::chrono::milliseconds{20};

/// Keep in sync with runtime/reporting/viewer/ui/src/tour.tsx, which describes
/// node 2 as the straggler and names the nodes that wait for it.
constexpr auto tour_scenario = R"(name = "tour"
[nodes]
count = 4
[topology]
kind = "ring"
[data]
name = "synthetic"
train = 2000
test = 400
height = 12
width = 12
[model]
name = "mlp"
hidden = [16]
[training]
epochs = 3
batch_size = 25
[optimizer]
lr = 0.05
[protocol]
name = "dsgd"
[compute]
step_time = "10ms"
step_time_std = "1ms"
[[node]]
id = 2
step_time = "30ms"
[link]
latency = "3ms"
jitter = "1ms"
)";

/// Whether a newly created recording can be opened yet.
bool is_readable(const fs::path& recording) {
  if (!fs::exists(recording))
    return false;
  try {
    recording_file file{recording};
    return true;
  } catch (const error&) {
    return false;
  }
}

/// Returns the first line of the error in the log of a failed process.
std::string failure_in(const fs::path& log) {
  auto text = last_error_in(text_of_file(log)).value_or("the run failed");
  return text.substr(0, text.find('\n'));
}

} // namespace

background_runs::~background_runs() {
  for (auto& run : runs_)
    run.interrupt();
  for (auto& run : runs_)
    run.finish(grace);
}

fs::path background_runs::begin_fork(const fs::path& recording, int64_t after,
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
  begin(std::move(arguments), out / "run.caps");
  return out / "run.caps";
}

fs::path background_runs::record_tour() {
  auto file = folder_.path() / "tour.toml";
  auto out = folder_.path() / "tour";
  auto recording = out / "run.caps";
  if (fs::exists(recording))
    return recording;
  write_file(file, tour_scenario);
  begin({"--scenario", file.string(), "--out", out.string(), "--force",
         "--quiet", "--threads", "1"},
        recording, /*until_end=*/true);
  return recording;
}

void background_runs::begin(std::vector<std::string> arguments,
                            const fs::path& recording, bool until_end) {
  auto log = folder_.path() / fmt::format("run-{}.txt", runs_.size());
  auto output = ::open(log.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
  if (output < 0)
    throw error(
      fmt::format("cannot write {}: {}", log.string(), std::strerror(errno)));
  arguments.insert(arguments.begin(), "caps_runtime");
  auto& run = runs_.emplace_back(arguments, std::vector<int>{},
                                 failure_detector{heartbeat::limit}, output);
  ::close(output);
  while (until_end || !is_readable(recording)) {
    if (run.ended()) {
      if (is_readable(recording))
        return;
      throw input_error(failure_in(log));
    }
    if (stopped_)
      throw error("interrupted", exit_code::interrupted);
    std::this_thread::sleep_for(run_poll_interval);
  }
}

} // namespace caps
