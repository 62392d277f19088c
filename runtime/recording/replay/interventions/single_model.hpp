#pragma once

#include "actors/node/gradient_job.hpp"
#include "runtime/engine/planning/plan.hpp"
#include "runtime/recording/debugger/diagnosis/run_forks.hpp"

namespace caps {

/// Trains one model with a run's initial weights, optimizer and batches, but
/// without nodes or a protocol. The diagnosis uses it as a control: if this
/// model fails too, the protocol is not the cause.
class single_model {
public:
  /// The mini-batches of one gradient.
  using step_batches = std::vector<mini_batch>;

  /// The arguments must outlive this object.
  single_model(const run_plan& plan, const read_guard& guard);

  const parameter_vector& vectors() const { return state_.vectors(); }

  /// Returns the batches of the first `count` gradients; the nodes take turns.
  std::vector<step_batches> first_batches(size_t count) const;

  /// Returns the loss and the unclipped gradient norm of `batch` at `weights`,
  /// which have shape [P].
  batch_result evaluate(const at::Tensor& weights, const mini_batch& batch);

  /// Trains for at most `gradients` gradients.
  /// @param per_step gradients per step of the learning rate schedule
  fork_result train(const single_training& how, size_t gradients,
                    size_t per_step);

private:
  const run_plan& plan_;
  const read_guard& guard_;
  std::shared_ptr<node_environment> environment_;
  training_state state_;
};

/// Returns the largest magnitude: infinity for NaN, and 0 without elements.
double largest_magnitude(const at::Tensor& values);

} // namespace caps
