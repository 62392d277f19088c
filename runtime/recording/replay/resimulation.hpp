#pragma once

#include "actors/observation/event_sink.hpp"
#include "runtime/engine/execution/run.hpp"
#include "runtime/recording/replay/divergence.hpp"
#include "runtime/recording/replay/replay_prefix.hpp"
#include "runtime/recording/store/integrity.hpp"

#include <atomic>
#include <functional>
#include <optional>

namespace caps {

/// How far a re-execution follows its recording. Bounds are inclusive event
/// sequence numbers.
struct replay_spec {
  /// The last event that must match the recording.
  int64_t compare_until = 0;
  /// The last event ordered by the recording instead of the virtual clock.
  int64_t order_until = 0;
  /// Whether messages that the recording never delivers stay in flight, so that
  /// a fork still receives them. Ignored if links can drop or duplicate
  /// messages.
  bool keep_undelivered = false;
};

/// Runs all actors of a recorded run on the virtual clock under a
/// `replay_driver`, so that the run can continue past its recording. Used to
/// verify, fork and resume. Each object runs once.
class resimulation {
public:
  /// Called after each event; returns true to stop the run.
  using stop_condition = std::function<bool(const event_end&)>;

  /// Starts at the run snapshot `settings.from`, if any. `file` and `plan` must
  /// outlive this object.
  resimulation(recording_file& file, const run_plan& plan,
               run_settings settings, replay_spec spec);

  /// Runs to the end.
  /// @throws error if the run diverges from the recording
  /// @throws input_error if the run snapshot does not match the plan
  run_end run(const run_services& services);

  /// Runs without outputs until `is_done` holds or the run ends, even past a
  /// divergence. Skips evaluation.
  /// @throws error with `exit_code::interrupted` if canceled
  void run_until(stop_condition is_done);

  /// The last event up to which the run is known to match the recording.
  int64_t matched() const noexcept { return matched_; }

  const std::optional<divergence>& first_divergence() const noexcept {
    return divergence_;
  }

private:
  run_end execute(const run_plan& plan, const run_services& services);
  rerun_inputs prefix_inputs() const;
  void on_event(const event_end& event);
  void compare(const event_end& event);

  recording_file& file_;
  const run_plan& plan_;
  run_settings settings_;
  replay_spec spec_;
  std::atomic<int64_t> matched_;
  event_reader rows_;
  stop_condition is_done_;
  std::optional<divergence> divergence_;
  std::atomic<bool> stop_ = false;
};

} // namespace caps
