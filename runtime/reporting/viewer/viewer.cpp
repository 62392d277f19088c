// Starts the browser viewer for a recording or a live run. `serve_viewer`
// implements `caps_runtime viewer`. A run that shows itself while it trains
// starts that command as a child process, a `viewer_process`.

#include "runtime/reporting/viewer/viewer.hpp"

#include "messages/base/options.hpp"
#include "models/tensor/threads.hpp"
#include "runtime/cluster/hosts/cluster_admin.hpp"
#include "runtime/os/scratch_directory.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/os/subprocess.hpp"
#include "runtime/recording/debugger/position.hpp"
#include "runtime/recording/format/lock_probe.hpp"
#include "runtime/recording/replay/kernel_selection.hpp"
#include "runtime/recording/replay/rerun_states.hpp"
#include "runtime/reporting/outputs/output_directory.hpp"
#include "runtime/reporting/viewer/background_runs.hpp"
#include "runtime/reporting/viewer/cluster_status_recorder.hpp"
#include "runtime/reporting/viewer/predictions.hpp"
#include "runtime/reporting/viewer/web_server.hpp"

#include <fmt/format.h>

#include <unistd.h>

#include <chrono>
#include <csignal>
#include <deque>
#include <optional>
#include <set>
#include <thread>

namespace caps {

namespace {

namespace fs = std::filesystem;

/// Opens a URL in the user's browser. Process arguments are visible to other
/// users, so the URL is passed in a private redirect file, which must exist
/// until the browser has read it.
class browser_launcher {
public:
  explicit browser_launcher(const std::string& address) {
    auto file = (folder_.path() / "view.html").string();
    write_file(file, fmt::format("<!doctype html><meta http-equiv=\"refresh\" "
                                 "content=\"0;url={}\">\n",
                                 address));
    try {
      subprocess{{"xdg-open", file}}.detach();
    } catch (const error&) {
      print_diagnostic("warning: --open: xdg-open not found (Debian package "
                       "xdg-utils); open the URL manually\n");
    }
  }

private:
  scratch_directory folder_;
};

/// Returns the plugin options to forward to runs started from the viewer.
std::vector<std::string> plugin_arguments(const viewer_options& options) {
  std::vector<std::string> result;
  for (const auto& plugin : options.plugins) {
    result.emplace_back("--plugin");
    result.push_back(plugin.string());
  }
  if (options.trust)
    result.emplace_back("--trust");
  return result;
}

/// Resolves arguments to recordings. For the address of a head, the process
/// that coordinates a cluster run, records its status in a temporary recording.
class recording_locator {
public:
  explicit recording_locator(const viewer_options& options)
    : options_(options) {}

  /// The recordings that this process writes.
  const std::set<fs::path>& own() const noexcept { return own_; }

  fs::path find(const fs::path& run) {
    auto here = fs::is_directory(run) ? run / "run.caps" : run;
    if (!options_.live)
      return here;
    if (fs::exists(resolve_live_recording(here)))
      return wait_for(here);
    // A ":PORT" suffix distinguishes the address of a head from a directory.
    auto name = run.string();
    auto colon = name.rfind(':');
    if (colon == name.npos
        || name.find_first_not_of("0123456789", colon + 1) != name.npos)
      return wait_for(run.extension() == ".caps" ? run : run / "run.caps");
    auto recording = folder_.path() / fmt::format("{}.caps", heads_.size());
    heads_.emplace_back(
      [this, name] { return query_cluster_status(name, options_.identity); },
      recording);
    own_.insert(recording);
    return recording;
  }

private:
  /// Blocks until a recording exists, and its writer has created the tables.
  static fs::path wait_for(const fs::path& recording) {
    using clock = std::chrono::steady_clock;
    auto notified = false;
    auto begin = clock::now();
    auto last_missing = begin;
    while (true) {
      auto file = resolve_live_recording(recording);
      try {
        recording_file opened{file};
        return recording;
      } catch (const data_error&) {
        if (!fs::exists(file))
          last_missing = clock::now();
        else if (clock::now() - last_missing > recording_lock_timeout)
          throw;
      }
      if (!notified && last_missing - begin > notice_delay) {
        notified = true;
        print_diagnostic("waiting for a run in {}\n",
                         recording.parent_path().string());
      }
      std::this_thread::sleep_for(poll_interval);
    }
  }

  static constexpr auto notice_delay = std::chrono::seconds{2};
  static constexpr auto poll_interval = std::chrono::milliseconds{50};

  const viewer_options& options_;
  scratch_directory folder_;
  std::deque<cluster_status_recorder> heads_;
  std::set<fs::path> own_;
};

volatile std::sig_atomic_t viewer_interrupted = 0;

} // namespace

exit_code serve_viewer(const viewer_options& options,
                       const components& registry,
                       const std::function<void(const run_plan&)>& check_plan) {
  ignore_sigpipe();
  if (!options.input_runs.empty())
    select_kernels_for_run(options.input_runs.front());
  background_runs runs;
  recording_locator locator{options};
  viewer_api::options api_options;
  for (const auto& run : options.input_runs)
    api_options.recordings.push_back(locator.find(run));
  api_options.written_here = locator.own();
  if (api_options.recordings.empty())
    api_options.recordings.push_back(runs.record_tour());
  if (!options.time_limit.empty())
    api_options.time_limit = parse_duration(options.time_limit);
  // Supply the features that need the training runtime; see `viewer_hooks`.
  predictions predictor{registry};
  api_options.helpers.exact_states = [&](recording_file& file) {
    auto plan = plan_of(file, registry);
    check_plan(plan);
    if (plan.scenario.intra_op_threads != intra_op_threads())
      throw input_error(fmt::format(
        "{}: its intra_op_threads differs from that of the first run; to "
        "re-execute it, open it alone in the viewer",
        file.path().string()));
    return std::make_unique<states_on_demand>(file, std::move(plan),
                                              options.thread_count());
  };
  api_options.helpers.fork = [&](const fs::path& recording, int64_t after,
                                 const std::vector<std::string>& settings) {
    return runs.begin_fork(recording, after, settings,
                           plugin_arguments(options));
  };
  api_options.helpers.tour = [&] { return runs.record_tour(); };
  api_options.helpers.predict = std::bind_front(&predictions::of, &predictor);
  // The page reads its initial event from the URL; see ui/src/url_state.ts.
  std::string url_state;
  if (!options.at.empty()) {
    recording_file first{
      resolve_live_recording(api_options.recordings.front())};
    url_state = fmt::format("#event={}", event_at_position(first, options.at));
  }
  web_server server{std::move(api_options), options.port};
  auto address = server.address() + url_state;
  print("{}\n", address);
  flush_standard_output();
  std::optional<browser_launcher> page;
  if (options.open)
    page.emplace(address);
  server.run();
  runs.stop();
  return exit_code::success;
}

viewer_process::viewer_process(const fs::path& out, bool to_stderr)
  : page_({"caps_runtime", "viewer", "--live", out.string()}, {},
          failure_detector{heartbeat::limit}, to_stderr ? STDERR_FILENO : -1) {}

void viewer_process::wait_for_interrupt() {
  if (page_.ended())
    return;
  print_diagnostic("the viewer keeps running; press Ctrl-C to exit\n");
  for (auto signal : {SIGINT, SIGTERM, SIGHUP})
    std::signal(signal, [](int) { viewer_interrupted = 1; });
  while (viewer_interrupted == 0 && !page_.ended())
    std::this_thread::sleep_for(std::chrono::milliseconds{50});
  page_.interrupt();
  page_.finish(std::chrono::seconds{30});
}

} // namespace caps
