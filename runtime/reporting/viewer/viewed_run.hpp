#pragma once

#include "runtime/recording/debugger/session.hpp"
#include "runtime/recording/debugger/snapshot_states.hpp"
#include "runtime/reporting/viewer/live_recording.hpp"
#include "runtime/reporting/viewer/run_panels.hpp"
#include "runtime/reporting/viewer/viewer_hooks.hpp"

#include <atomic>
#include <chrono>
#include <filesystem>
#include <memory>
#include <mutex>
#include <optional>
#include <string_view>

namespace caps {

/// A finished or live recording that is open in the viewer. The event index and
/// the debugger each open the file separately, so that they can run on
/// different threads.
class viewed_run {
public:
  /// Opens the recording. Throws like `recording_file`.
  /// @param helpers must outlive this object
  /// @param canceled aborts long operations when set
  /// @param time_limit applies to each debugger command
  /// @param written_here whether this process is the writer, whose lock would
  ///   otherwise show that the recording is live
  viewed_run(const std::filesystem::path& path, const viewer_hooks& helpers,
             const std::atomic<bool>& canceled,
             std::chrono::nanoseconds time_limit, bool written_here = false);

  viewed_run(const viewed_run&) = delete;
  viewed_run& operator=(const viewed_run&) = delete;

  /// The requested path, even while a recording part is read instead.
  const std::filesystem::path& path() const noexcept { return path_; }

  // -- indexer thread ---------------------------------------------------------

  recording_file& file() { return indexed_recording_.file(); }

  /// Returns the loaded data, after loading up to event `until` if it exists.
  run_panels& panels(int64_t until = 0);

  enum class progress : uint8_t {
    /// The file has unread events.
    reading,
    /// The run may write more events.
    growing,
    /// All events are loaded, and no more will follow.
    whole,
  };

  /// Loads events for one time slice and returns the progress.
  progress load_more();

  /// The progress that the page shows. It is `reading` only until `load_more`
  /// first catches up, so that a live run stays `growing` while new events
  /// load.
  progress state() const noexcept { return state_; }

  /// Increases whenever the file is replaced.
  int64_t generation() const noexcept { return generation_; }

  // -- debugger thread --------------------------------------------------------

  /// Picks up new events and returns whether more may follow.
  bool refresh_debugger();

  /// Executes a debugger command with the cursor at event `from`. Propagates
  /// errors from `session::execute`.
  /// @throws input_error for commands that write files, run programs or control
  ///   the terminal prompt
  nlohmann::ordered_json command(int64_t from, std::string_view line);

  /// Returns completions for the last word of `line`.
  std::vector<std::string> completions(std::string_view line) const;

  /// The debugger's recording and node states, subject to the command time
  /// limit.
  recording_file& debugger_file();
  node_states& states() noexcept { return debugger_->commands.states(); }

  /// Returns `node_states::history`, and makes it available to the charts.
  /// @throws input_error while the run is live, because each new event would
  ///   repeat the re-execution
  std::shared_ptr<const state_history> load_history();

private:
  struct debugger_state {
    explicit debugger_state(recording_file& file)
      : states(file), commands(file, states) {}

    snapshot_states states;
    session commands;
  };

  void reset_debugger();
  bool is_command_allowed(std::string_view command) const;

  std::filesystem::path path_;
  const viewer_hooks& helpers_;
  std::chrono::nanoseconds time_limit_;
  live_recording indexed_recording_;
  live_recording debugger_recording_;
  std::optional<debugger_state> debugger_;
  std::optional<run_panels> panels_;
  /// Passes from the debugger thread to the indexer thread.
  std::shared_ptr<const state_history> history_;
  std::mutex history_mutex_;
  progress state_ = progress::reading;
  int64_t generation_ = 1;
};

} // namespace caps
