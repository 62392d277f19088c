#pragma once

#include "actors/protocols/local_update/round_metrics.hpp"
#include "actors/protocols/server/gradient_worker.hpp"

namespace caps {

/// Base class for workers that take H local optimizer steps between two
/// exchanges with the servers:
///
///   pull ──> (compute, update) ×(H - 1) ──> compute, end_round ──> push
///                 ^                                                 │
///                 └──────────── parameters of all servers ──────────┘
///
/// By default, a round ends when the step count is a multiple of H or the run
/// ends. With a shared step budget, a round is also limited to the worker's
/// share of the remaining steps.
class local_worker : public gradient_worker {
public:
  /// Overrides must call this implementation first.
  bool visit_state(state_visitor& visitor) override;

protected:
  /// @param steps local steps per round, H
  local_worker(node_context& context, const parameter_server_options& options,
               int64_t steps);

  /// Takes one optimizer step with the current gradient.
  void update();

  /// Called with the last gradient of a round. Must replace the gradient with
  /// the vector to push.
  virtual void end_round() = 0;

  /// Whether the round ends with the current step, number `made` counting from
  /// 1.
  virtual bool ends_round(int64_t made);

private:
  std::optional<gradient_ready> process_gradient(const gradient_ready& x) final;

  /// Maximum round length. With a shared budget, this is the remaining steps
  /// divided by the number of workers.
  int64_t share();

  int64_t steps_;
  bool shared_steps_;
  round_metrics round_metrics_;
};

} // namespace caps
