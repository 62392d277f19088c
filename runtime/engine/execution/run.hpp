#pragma once

#include "actors/observation/run_observer.hpp"
#include "actors/observation/run_snapshot.hpp"
#include "runtime/engine/planning/plan.hpp"

#include <atomic>
#include <filesystem>
#include <functional>
#include <string>

// Executes a `run_plan` in one process, on the virtual or the real clock. These
// functions write no files; they report to the observer in `run_services`.

namespace caps {

class event_sequencer;
class setup_phase;

/// Where a multi-process run records. Each process writes its own file, a part,
/// and the head merges the parts into run.caps.
struct recording_part_paths {
  /// The output directory; empty if recording is off.
  std::filesystem::path folder = {};
  /// Unique id shared by all parts of the run.
  std::string run = {};

  explicit operator bool() const noexcept { return !folder.empty(); }

  /// Returns the part path of a process. The head has the highest number.
  std::filesystem::path file(size_t process) const {
    return folder / ("part-" + std::to_string(process) + ".caps");
  }
};

/// How to execute a plan.
struct run_settings {
  /// Compute threads.
  size_t threads = 1;
  /// Operating-system processes; more than one on the real clock only.
  size_t processes = 1;
  /// Set when the user interrupts the run.
  const std::atomic<bool>* interrupted = nullptr;
  /// Set by an observer to stop a single-process run early, as if interrupted.
  /// May be null.
  const std::atomic<bool>* cancel_requested = nullptr;
  /// Set by an observer to end the run successfully. The run ends with the
  /// evaluation that is being reported, or else with the next one. May be null.
  const std::atomic<bool>* finish_requested = nullptr;
  /// Setup progress, ended when training starts. May be null.
  setup_phase* setup = nullptr;
  /// Snapshot from which the run resumes; must outlive the run.
  /// Later configuration changes in the plan still apply.
  const run_snapshot* from = nullptr;
  /// Recording parts of a multi-process run.
  recording_part_paths parts = {};
  /// Whether the run has started before, even if it has no snapshot. Only
  /// privacy accounting uses this, because the ledgers then have steps of this
  /// run.
  bool resumes = false;
  /// Whether nodes may run on other machines, whose privacy ledgers this
  /// process cannot read.
  bool has_remote_hosts = false;
  /// Whether each node process prints the GPUs that it has taken.
  bool prints_devices = false;
};

/// The receivers of a run's results and events. They must outlive the run.
struct run_services {
  /// Receives progress, metrics and the outcome.
  run_observer& observer;
  /// Receives the events of this process's nodes, and run snapshots; may be
  /// null.
  event_sink* events = nullptr;
};

/// Lets a replay control a run on the virtual clock.
struct replay_hooks {
  /// Dictates the order of the first events; may be null.
  event_sequencer* sequencer = nullptr;
  /// Receives the nodes' environment before they are spawned; may be empty. The
  /// environment is valid until the run ends.
  std::function<void(node_environment&)> attach{};
};

/// Whether an early stop was requested.
inline bool should_stop_run(const run_settings& settings) {
  return (settings.interrupted != nullptr && *settings.interrupted)
         || (settings.cancel_requested != nullptr
             && *settings.cancel_requested);
}

/// Runs a plan on the virtual clock, using the calling thread and the compute
/// threads. Notifies the observer and returns the outcome.
/// @throws input_error if the run cannot resume from `settings.from`
run_end run_virtual(const run_plan& plan, const run_settings& settings,
                    const run_services& services,
                    const replay_hooks& hooks = {});

/// Runs a plan on the real clock in this process.
run_end run_real(const run_plan& plan, const run_settings& settings,
                 const run_services& services);

} // namespace caps
