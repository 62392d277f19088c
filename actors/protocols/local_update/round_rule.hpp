#pragma once

#include "actors/node/node_context.hpp"

#include <cstdint>

namespace caps {

/// What a peer does around each round of local steps, besides averaging the
/// parameters. This base class does nothing, which is local SGD.
class round_rule {
public:
  virtual ~round_rule() = default;

  /// Called once before the first round.
  virtual void begin(node_context&) {}

  /// Called before the first update of each round.
  virtual void begin_round(node_context&) {}

  /// Called after the node's parameters were replaced with the average.
  virtual void end_round(node_context&) {}

  /// Visits the state that only `begin` and `end_round` change.
  virtual void visit_outer_state(state_visitor&) {}

  /// Visits all state, for snapshots and for joining nodes.
  virtual void visit_state(state_visitor& visitor) {
    visit_outer_state(visitor);
  }
};

/// Divides a run into rounds.
struct round_schedule {
  int64_t local_steps = 10;
  /// Whether the last step of the run also ends a round.
  bool final_sync = true;

  /// Returns the zero-based `step`, or the end of its round if the run's last
  /// step ends that round early.
  int64_t nominal_step(int64_t step, int64_t steps_total) const {
    if (final_sync && step + 1 == steps_total)
      return (step / local_steps + 1) * local_steps - 1;
    return step;
  }

  /// Whether the node's current step is the last of a round.
  bool ends_round(const node_context& node) const {
    return (nominal_step(node.step(), node.steps_total()) + 1) % local_steps
           == 0;
  }
};

/// Applies the node's gradient with its own optimizer.
void take_local_step(node_context& node, const round_schedule& schedule,
                     round_rule& rule);

} // namespace caps
