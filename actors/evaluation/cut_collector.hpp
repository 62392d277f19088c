#pragma once

#include "actors/evaluation/earlier_models.hpp"
#include "actors/evaluation/early_stopping.hpp"
#include "actors/evaluation/model_scorer.hpp"
#include "actors/evaluation/restart_history.hpp"

#include <map>

namespace caps {

/// The parts of the evaluator that a `cut_collector` works with.
struct evaluator_parts {
  evaluator_config config;
  model_scorer scorer;
  early_stopping stopping;
  restart_history restarts;
  earlier_models earlier;
  /// With `config.may_lose_nodes`: the last scored model of each node. A run
  /// saves it if it has to end without that node's final model.
  std::map<node_id, evaluation_report> scored_models;
};

/// The part of the evaluator that groups the nodes' reports into cuts. A *cut*
/// has one model from each result node, all at the same position (epoch, step,
/// round or time interval), for example all peers' models after epoch 3.
///
/// The collector has the models scored, passes the rows to the observer, and
/// asks `early_stopping` whether the run ends. `peer_cuts` and `server_cuts`
/// implement it.
class cut_collector {
public:
  virtual ~cut_collector() = default;

  /// @param parts must outlive this object
  void attach(evaluator_parts& parts) { parts_ = &parts; }

  /// Adds a report. Those of one node arrive by ascending position.
  virtual void add(evaluation_report report) = 0;

  /// Stops waiting for a node.
  virtual void set_offline(node_id node) = 0;

  /// Waits again for a node, in the cuts after `position`.
  virtual void set_online(node_id node, int64_t position) = 0;

  /// Reports the incomplete cuts at the end of the run.
  virtual void flush() = 0;

protected:
  const evaluator_config& config() const { return parts_->config; }
  model_scorer& scorer() const { return parts_->scorer; }
  early_stopping& stopping() const { return parts_->stopping; }
  const restart_history& restarts() const { return parts_->restarts; }
  const earlier_models& earlier() const { return parts_->earlier; }
  void notify(const run_event& event) const {
    config().observer->notify(event);
  }
  /// Reports a model and its scores, and keeps it as its node's last one.
  void notify_scored(const evaluation_report& model, const metrics_row& row) {
    notify(snapshot_evaluated{model, row});
    if (config().may_lose_nodes && !model.final)
      parts_->scored_models[model.stamp.source] = model;
  }

private:
  evaluator_parts* parts_ = nullptr;
};

} // namespace caps
