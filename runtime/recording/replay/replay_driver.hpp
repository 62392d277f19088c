#pragma once

#include "actors/observation/event_sink.hpp"
#include "runtime/engine/run.hpp"
#include "runtime/recording/replay/divergence.hpp"
#include "runtime/recording/replay/replay_prefix.hpp"
#include "runtime/recording/store/verify.hpp"

#include <atomic>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace caps {

/// How far a re-execution follows its recording. Bounds are inclusive event
/// sequence numbers.
struct replay_spec {
  /// The last event that must match the recording.
  int64_t compare_until = 0;
  /// The last event ordered by the recording instead of the virtual clock.
  int64_t order_until = 0;
  /// Events to execute right after `order_until`, numbered consecutively.
  std::vector<event_row> extra_events{};
  /// Whether messages that the recording never delivers stay in flight. Ignored
  /// if links can drop or duplicate messages.
  bool keep_undelivered = false;
};

/// Re-executes a recorded run on the virtual clock, for verification, forking,
/// resuming and race analysis. Compares events with the recording and applies
/// the plan's scenario changes. Each object runs once.
class replay_driver final : private event_sink {
public:
  /// Called after each event; returns true to stop the run.
  using stop_condition = std::function<bool(const event_end&)>;

  /// Starts at the run snapshot `settings.from`, if any. `file` and `plan` must
  /// outlive this object.
  replay_driver(recording_file& file, run_plan& plan, run_settings settings,
                replay_spec spec);

  /// Runs to the end and forwards all events to the plan's event sink, if any.
  /// @throws error if the run diverges from the recording
  /// @throws input_error if the run snapshot does not match the plan
  run_end run(run_observer& observer);

  /// Runs without outputs until `is_done` holds or the run ends, even past a
  /// divergence. Removes the evaluation data from the plan.
  /// @throws error with `exit_code::interrupted` if canceled
  void run_until(stop_condition is_done);

  /// The last event up to which the run is known to match the recording.
  int64_t matched() const noexcept { return matched_; }

  const std::optional<divergence>& first_divergence() const noexcept {
    return divergence_;
  }

private:
  run_end execute(run_observer& observer);
  void compare(const event_end& x);

  // -- implementation of event_sink -------------------------------------------

  event_ticket begin(const event_begin& x) override;
  void end(const event_end& x) override;
  void note(node_id node, const event_ticket& event, bool failure,
            const std::string& text) override;
  std::optional<snapshot_frequency> snapshots() const override;
  bool wants_run_snapshot() const override;
  void keep(run_snapshot x) override;
  bool take(node_id to, const observed_message& x,
            std::chrono::nanoseconds delay) override;

  recording_file& file_;
  run_plan& plan_;
  run_settings settings_;
  int64_t compare_until_;
  /// Without a recorder: the last sequence number assigned, and the clock time
  /// in nanoseconds from which event times count.
  int64_t sequence_;
  int64_t time_origin_ = virtual_start.count();
  std::atomic<int64_t> matched_;
  event_reader rows_;
  std::optional<replay_prefix> prefix_;
  event_sink* recorder_ = nullptr;
  stop_condition is_done_;
  std::optional<divergence> divergence_;
  std::atomic<bool> stop_ = false;
};

} // namespace caps
