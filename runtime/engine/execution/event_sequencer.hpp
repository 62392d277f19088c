#pragma once

#include "actors/clock/virtual_clock.hpp"
#include "actors/compute/compute_service.hpp"
#include "runtime/engine/execution/run_actors.hpp"
#include "runtime/engine/snapshots/run_archive.hpp"

namespace caps {

/// Interface for dictating the order and times of the first events of a
/// virtual-clock run. `replay_prefix` implements it, so that a fork can repeat
/// recorded events before it continues as a simulation.
class event_sequencer {
public:
  virtual ~event_sequencer() = default;

  /// Returns the compute service for the nodes. It delegates to `clock` after
  /// the prefix; `clock` must outlive this object.
  virtual compute_service& wrap_compute(compute_service& clock) = 0;

  /// Offers a pending delivery from a restored snapshot. Returns false to let
  /// the clock schedule it.
  virtual bool take_over(const due_delivery& pending) = 0;

  /// Delivers the next event and sets the clock to its time. First called with
  /// the nodes connected but not started, then whenever all actors are idle.
  /// Returns false after handing all pending deliveries to the clock.
  /// @throws error if the next event cannot occur
  virtual bool dispatch_next(const actor_handles& actors, virtual_clock& clock)
    = 0;
};

} // namespace caps
