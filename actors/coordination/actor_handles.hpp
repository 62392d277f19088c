#pragma once

#include <caf/actor.hpp>

#include <vector>

namespace caps {

/// Handles of the actors of a run, through which the engine starts, supervises
/// and stops it.
struct actor_handles {
  /// The node actors, indexed by node id; null for the nodes of other
  /// processes.
  std::vector<caf::actor> nodes;
  caf::actor evaluator;
  caf::actor coordinator;
  /// Null if membership is static.
  caf::actor membership;
  /// The `network_injector`, or a node process's client of it.
  caf::actor network;
  /// Limits the backlog of models that the evaluator has yet to score. On the
  /// real clock all reports pass through it, so `evaluator` is then a handle to
  /// the same actor.
  caf::actor evaluation_queue{};
};

} // namespace caps
