#pragma once

#include "actors/observation/run_observer.hpp"
#include "messages/types.hpp"
#include "models/tensor/state.hpp"

#include <caf/fwd.hpp>

#include <variant>
#include <vector>

namespace caps {

/// Forwards events to another observer and buffers the metrics for run
/// snapshots, so that a resumed run can re-emit them. The owner clears it after
/// each snapshot, which thus holds only the results since the previous one.
class observation_log final : public run_observer {
public:
  explicit observation_log(run_observer& next) : next_(next) {}

  /// Clears the buffer and stops buffering, for a run that takes no further
  /// snapshots. Forwarding continues.
  void stop() {
    stopped_ = true;
    clear();
  }

  /// Saves or restores the observations since the last `clear`.
  void visit_state(state_visitor& visitor, caf::actor_system& system);

  void clear() { observations_.clear(); }

  /// Re-emits the buffered observations to the wrapped observer.
  void report() const;

  void notify(const run_event& event) override;

private:
  /// The buffered event types. Run snapshots store the index: only append.
  using observation = std::variant<metrics_row, edge_row, round_row, node_event,
                                   node_metrics, evaluation_report, node_loss,
                                   view_row, privacy_spent, work_report>;

  run_observer& next_;
  std::vector<observation> observations_;
  bool stopped_ = false;
};

} // namespace caps
