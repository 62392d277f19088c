#pragma once

#include "actors/observation/event_sink.hpp"
#include "runtime/engine/run.hpp"
#include "runtime/engine/scenario_change.hpp"
#include "runtime/recording/store/verify.hpp"

#include <atomic>
#include <optional>
#include <string>
#include <vector>

namespace caps {

/// Branches a recorded run at an event and continues it on the virtual clock
/// with changed settings.
///
/// Checks the events up to the fork point against the recording, applies each
/// scenario change after its event, and forwards all events to the recorder of
/// the new run.
class fork_driver final : public event_sink {
public:
  /// @param after the fork point: the last event shared with the recording
  /// @param next receives all events; may be null
  /// @param interrupted set when the user cancels
  /// @param from the event after which the run resumes; 0 to run from the start
  fork_driver(recording_file& file, run_plan& plan, int64_t after,
              event_sink* next, const std::atomic<bool>* interrupted,
              int64_t from = 0);

  /// Becomes true when the run must end.
  const std::atomic<bool>& over() const noexcept { return over_; }

  /// Describes how the run diverged before the fork point; empty if it did not.
  const std::string& problem() const noexcept { return problem_; }

  /// Whether the run has passed the fork point without diverging.
  bool passed_fork_point() const noexcept { return passed_; }

  /// Executes the run with this object as the plan's event sink and returns its
  /// outcome. Before the fork point, the virtual clock orders the events, or
  /// the recording does if it was made on the real clock.
  /// @throws error if the run diverges before the fork point
  /// @throws input_error if the run snapshot `run_settings::from` does not
  ///   match the plan
  run_end run(run_settings settings, run_observer& observer);

  event_ticket begin(const event_begin& x) override;
  void end(const event_end& x) override;
  void note(node_id node, const event_ticket& event, bool failure,
            const std::string& text) override;
  std::optional<snapshot_frequency> snapshots() const override;
  bool wants_run_snapshot() const override;
  void keep(run_snapshot x) override;

private:
  void compare(const event_end& x);
  run_end run_with_prefix(run_settings settings, run_observer& observer);

  recording_file& file_;
  bool replays_prefix_;
  event_reader rows_;
  run_plan& plan_;
  int64_t after_;
  event_sink* next_;
  const std::atomic<bool>* interrupted_;
  int64_t begun_;
  std::string problem_;
  bool passed_;
  std::atomic<bool> over_ = false;
};

/// Returns the last event whose order a fork takes from the recording because
/// the virtual clock cannot reproduce it, or 0 if there is none.
/// @param after the fork point
/// @param from the event of the run snapshot that the fork resumes from; 0 for
///   the start
int64_t replay_prefix_end(recording_file& file, int64_t after, int64_t from);

/// Returns the last event before the first stop request, i.e. the end of the
/// prefix that the request did not affect.
int64_t last_before_stop(recording_file& file);

/// Checks that a recording of `plan` can be forked after event `after`.
/// @throws input_error if the event does not exist or is not a valid fork point
void check_fork(recording_file& file, const run_plan& plan, int64_t after);

/// Schedules `settings` to take effect after event `after`. Returns all changes
/// of the new run, including those inherited from the recording.
/// @param plan the plan of the recorded run, or of its calibrated simulation
/// @throws input_error if a setting cannot change during a run
std::vector<scenario_change>
prepare_fork(recording_file& file, run_plan& plan, int64_t after,
             const std::vector<std::string>& settings, const components& known);

} // namespace caps
