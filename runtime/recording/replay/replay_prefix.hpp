#pragma once

#include "actors/compute/compute_service.hpp"
#include "actors/observation/event_sink.hpp"
#include "runtime/engine/event_sequencer.hpp"
#include "runtime/recording/replay/pending_deliveries.hpp"
#include "runtime/recording/store/verify.hpp"

#include <chrono>
#include <map>
#include <optional>
#include <vector>

namespace caps {

/// Returns the number of leading events of a recorded run that were ordered by
/// another recording instead of by the clock.
int64_t replay_prefix_length(recording_file& file);

/// Replays a recorded event prefix, then continues on the virtual clock.
///
/// Within the prefix, each node receives its messages in the recorded order and
/// at the recorded times, regardless of the recording's clock. Deliveries still
/// pending afterward occur at their recorded times. Without a recorded time,
/// messages arrive immediately, timers fire when they expire, and gradients
/// complete according to the compute model.
class replay_prefix final : public event_sequencer,
                            public event_sink,
                            public compute_service {
public:
  /// @param from the event of the run snapshot to resume from
  ///   (`run_settings::from`); 0 for the start
  /// @param until the last event to replay as recorded
  /// @param next receives all events; like `file`, it must outlive this object
  /// @param then extra events to replay after `until`, numbered consecutively
  replay_prefix(recording_file& file, rerun_inputs facts, int64_t from,
                int64_t until, event_sink& next,
                std::vector<event_row> then = {});

  // -- implementation of run_guide --------------------------------------------

  compute_service& wrap_compute(compute_service& clock) override {
    clock_ = &clock;
    return *this;
  }

  bool take_over(const due_delivery& x) override;

  bool dispatch_next(const cluster& actors, virtual_clock& clock) override;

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

  // -- implementation of compute_service --------------------------------------

  compute_pool::ticket compute(caf::event_based_actor* self, compute_work work,
                               const cost& price) override;
  compute_pool& pool() override { return clock_->pool(); }

private:
  using times = std::vector<int64_t>;

  /// Returns the next event to replay, or `nullopt` at the end of the prefix.
  std::optional<event_row> next_prefix_event();
  void schedule_pending(const cluster& actors, virtual_clock& clock);
  /// Returns the recorded arrival times of the pending deliveries.
  std::map<in_flight_key, times> recorded_times();

  recording_file& file_;
  event_reader rows_;
  int64_t until_;
  event_sink& next_;
  std::vector<event_row> extra_events_;
  size_t next_extra_ = 0;
  compute_service* clock_ = nullptr;
  pending_deliveries deliveries_;
  /// Completion times of the pending gradients according to the compute model.
  std::map<node_id, int64_t> computed_at_;
  /// The event being replayed; `nullopt` before and after the prefix.
  std::optional<event_row> current_event_;
  /// Whether the node has begun handling `current_event_`.
  bool has_begun_ = false;
  bool over_ = false;
};

} // namespace caps
