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

/// Orders the first events of a `replay_driver` run as recorded, then hands
/// over to the virtual clock.
///
/// Within the prefix, each node receives its messages in the recorded order and
/// at the recorded times, regardless of the recording's clock. Deliveries still
/// pending afterward occur at their recorded times. Without a recorded time,
/// messages arrive immediately, timers fire when they expire, and gradients
/// complete according to the compute model.
class replay_prefix final : public event_sequencer, public compute_service {
public:
  /// @param from the event of the run snapshot to resume from
  ///   (`run_settings::from`); 0 for the start
  /// @param until the last event to replay as recorded
  /// @param then extra events to replay after `until`, numbered consecutively
  replay_prefix(recording_file& file, rerun_inputs inputs, int64_t from,
                int64_t until, std::vector<event_row> then);

  /// Whether the virtual clock has taken over.
  bool finished() const noexcept { return finished_; }

  /// Call when a node begins an event. Returns `x`, with its recorded time if
  /// it is part of the prefix.
  event_begin begin(event_begin x);

  /// Holds back messages and timers during the prefix; see `event_sink::take`.
  bool take(node_id to, const observed_message& x,
            std::chrono::nanoseconds delay);

  // -- implementation of event_sequencer --------------------------------------

  compute_service& wrap_compute(compute_service& clock) override {
    clock_ = &clock;
    return *this;
  }

  bool take_over(const due_delivery& x) override;

  bool dispatch_next(const cluster& actors, virtual_clock& clock) override;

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
  bool finished_ = false;
};

} // namespace caps
