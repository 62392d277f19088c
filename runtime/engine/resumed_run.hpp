#pragma once

#include "runtime/engine/cluster.hpp"
#include "runtime/engine/run_archive.hpp"

#include <caf/fwd.hpp>

#include <memory>

namespace caps {

/// Resumes a real-clock run from a run snapshot.
class resumed_run {
public:
  /// All arguments must outlive this object.
  /// @throws input_error if the snapshot is corrupt or belongs to another run
  resumed_run(const run_snapshot& state, const run_plan& plan,
              caf::actor_system& system);

  /// Configures the coordinator or evaluator to start from its saved state.
  void install_hooks(coordinator_config& x) const;
  void install_hooks(evaluator_config& x) const;

  /// Restores the nodes, re-emits earlier metrics and delivers in-flight
  /// messages. The nodes must be connected but not started. Throws like the
  /// constructor.
  void resume(const cluster& actors, run_observer& observer);

private:
  const run_snapshot& state_;
  const run_plan& plan_;
  caf::actor_system& system_;
  state_reader run_;
  std::chrono::nanoseconds now_{0};
  std::vector<due_delivery> due_;
  std::shared_ptr<coordinator_state> coordinator_;
  std::shared_ptr<evaluator_state> evaluator_;
};

} // namespace caps
