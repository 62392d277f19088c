#pragma once

#include "actors/evaluation/model_assembler.hpp"
#include "actors/network/node_directory.hpp"
#include "actors/node/node_config.hpp"
#include "actors/observation/run_observer.hpp"

#include <caf/event_based_actor.hpp>

#include <chrono>
#include <map>
#include <memory>
#include <optional>

namespace caps {

/// The actor in front of the evaluator. The evaluator blocks while it scores a
/// model, whereas this actor stays responsive. It forwards all messages in
/// order, and has final models saved as soon as they arrive.
///
/// On the real clock it also limits the number of unscored models, by sending
/// the nodes `evaluator_status`. When one node has `unscored_reports_max`
/// models in the queue, all nodes wait, so that none times out on another. With
/// evaluations by time, waiting would not help, because the next evaluation
/// is due at a fixed time. Evaluations are then skipped instead.
///
/// On the virtual clock there is no backlog, and only the reports that end a
/// run pass through here.
class evaluation_queue final : public caf::event_based_actor {
public:
  /// @param observer outlives this actor
  /// @param nodes the nodes of all processes
  evaluation_queue(caf::actor_config& actor,
                   std::shared_ptr<const training_config> training,
                   run_observer* observer, caf::actor evaluator,
                   std::shared_ptr<const node_directory> nodes);

  const char* name() const override { return "evaluation_queue"; }

  caf::behavior make_behavior() override;

  void on_exit() override;

  /// Passes on the whole models that `report` completes, without scoring them:
  /// as `last_model` if it is final, and otherwise as `interim_model`.
  void save(const evaluation_report& report);

private:
  void add(evaluation_report report);
  void add(const node_report& report);
  /// Calls `f` once the evaluator has handled all messages forwarded so far.
  template <class F>
  void when_handled(F f);
  /// Tells all nodes if the status has changed.
  void update_status();
  /// Starts or stops the measurement of the time that the nodes wait.
  void time_wait(bool is_waiting);
  /// Asks all nodes to report for a cut by time (one evaluation at a multiple
  /// of `evaluation.every`), unless the evaluator is behind.
  void request_cut(evaluation_due cut);

  std::shared_ptr<const training_config> training_;
  run_observer* observer_;
  caf::actor evaluator_;
  std::shared_ptr<const node_directory> nodes_;
  /// The queued models of each node, and the number of nodes at the limit.
  std::map<node_id, int64_t> unscored_;
  int64_t nodes_at_limit_ = 0;
  int64_t queued_rounds_ = 0;
  bool must_wait_ = false;
  std::optional<caf::actor_clock::time_point> waiting_since_;
  std::chrono::nanoseconds waited_{0};
  bool is_budget_spent_ = false;
  bool has_warned_ = false;
  bool has_stopped_early_ = false;
  bool is_flushed_ = false;
  model_assembler last_models_;
  model_assembler interim_models_;
  /// The models that nodes have sent ahead of a stop, which are already saved.
  /// Their final reports do not repeat them.
  std::map<node_id, evaluation_report> sent_ahead_;
};

} // namespace caps
