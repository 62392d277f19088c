#pragma once

#include "actors/network/network_model.hpp"
#include "actors/network/node_directory.hpp"
#include "actors/network/transfer.hpp"

#include <caf/typed_event_based_actor.hpp>

#include <map>
#include <memory>
#include <optional>
#include <set>

namespace caps {

/// The timer of a `network_injector`.
struct network_tick {
  std::chrono::nanoseconds due{0};
};

using network_injector_actor = caf::typed_actor<
  // Holds the content until it has crossed the network.
  caf::reacts_to<transfer>,
  // The model's next event is due.
  caf::reacts_to<network_tick>,
  // The timer for reporting slow transfers to their receivers.
  caf::reacts_to<transfer_progress>>;

/// The actor that delivers messages over the simulated network; a run has one.
/// Nodes send it a `transfer` for each message to another host. It holds the
/// message until the arrival time that `network_model` computes, on either
/// clock.
class network_injector final : public network_injector_actor::base {
public:
  using duration = std::chrono::nanoseconds;

  /// One copy of a message that has not left its sender yet.
  struct held_message {
    caf::actor destination;
    caf::message content;
    /// Added to the arrival time.
    duration delay{0};
  };

  /// @param nodes the nodes of all processes, which get the `transfer_progress`
  /// notices
  /// @param progress_interval see `exchange_plan::progress_interval`
  network_injector(caf::actor_config& config,
                   std::shared_ptr<const network_topology> topology,
                   uint64_t seed, std::shared_ptr<const node_directory> nodes,
                   duration progress_interval);

  const char* name() const override { return "network_injector"; }

  behavior_type make_behavior() override;

  void on_exit() override {
    held_.clear();
    nodes_.reset();
  }

  // -- snapshots and forks; the actor must not be running ---------------------

  bool is_settled() const noexcept { return model_.is_settled(); }

  /// Replaces the topology, also for messages in transmission. See
  /// `network_model::change`.
  void change(std::shared_ptr<const network_topology> topology);

  /// The held messages by ticket. They are not part of `visit_state`.
  std::multimap<uint64_t, held_message>& held() noexcept { return held_; }

  /// Saves or restores the model. Pending ticks are restored with
  /// `schedule_tick`, followed by `arm`.
  void visit_state(state_visitor& visitor);

  void schedule_tick(duration due);

  /// Schedules a tick for the model's next event, unless an earlier one is
  /// pending.
  void arm();

private:
  duration now() const { return clock().now().time_since_epoch(); }
  void hold_mark(const transfer& mark);
  void release_arrivals();
  void report_progress();
  void schedule_report(duration due);
  void send_at(duration time, const caf::actor& to, caf::message content);

  network_model model_;
  std::multimap<uint64_t, held_message> held_;
  /// Due times of the pending ticks, which CAF cannot cancel.
  std::set<duration> ticks_;
  std::shared_ptr<const node_directory> nodes_;
  duration progress_interval_;
  /// The time of the earliest pending timer for `report_progress`.
  std::optional<duration> next_report_;
};

} // namespace caps

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(caps::network_tick)
