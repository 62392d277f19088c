#pragma once

#include "actors/node/model/training_state.hpp"
#include "actors/node/step/private_gradient.hpp"

#include <caf/fwd.hpp>

#include <memory>
#include <optional>
#include <vector>

namespace caps {

class state_visitor;

/// The samples and random seeds of one forward and backward pass.
struct mini_batch {
  std::vector<int64_t> samples;
  uint64_t augmentation_seed = 0;
  uint64_t dropout_seed = 0;
  node_id node = no_node;
  /// The batches after this one, if the dataset prefetches.
  std::vector<upcoming_batch> upcoming{};

  /// Ignores `upcoming`, which is only a hint for prefetching.
  bool operator==(const mini_batch& other) const {
    return samples == other.samples && dropout_seed == other.dropout_seed
           && augmentation_seed == other.augmentation_seed;
  }
};

/// Builds the task's request for one step on `batches`. The request does not
/// copy the sample indices, so `batches` must outlive it.
step_request request_for(const node_environment& environment,
                         const std::vector<mini_batch>& batches, int64_t step);

/// The part of a `gradient_job` that runs a function of the protocol.
struct function_job {
  optimizer_copies optimizers;
  model_function function{};
  step_rate rate{};
  node_id node = no_node;
  uint64_t seed = 0;
  function_result result{};
};

/// The inputs and results of one gradient computation, which the node shares
/// with a compute thread.
///
/// The node draws the batches (`gradient_runner::draw`) and calls `bind`. A
/// compute thread calls `run`. When the `computed` message arrives, the node
/// calls `commit`.
struct gradient_job {
  std::shared_ptr<const node_environment> environment;
  /// Includes the job's own copy of the buffers.
  gradient_tensors tensors;
  /// The job that may still be computing `tensors.weights`.
  compute_pool::ticket optimizer_step;
  /// The node's averaged buffers and their version when the job started;
  /// undefined if the model has no buffers. `commit` needs them because the
  /// protocol may change the node's buffers while the job runs.
  at::Tensor buffers_before;
  uint64_t buffers_version = 0;
  /// More than one with gradient accumulation.
  std::vector<mini_batch> batches;
  /// Replaces `batches` under DP-SGD.
  std::optional<private_gradient> private_batch;
  /// The number of mini-batches. Unlike `batches`, it is saved in snapshots.
  int64_t batch_count = 0;
  /// A copy of the node's optimizer, if the task has its own training step; see
  /// `custom_step_optimizer::copy_rule`.
  std::unique_ptr<caps::optimizer> optimizer;
  /// Set at a Byzantine node.
  std::optional<byzantine_attack> attack;
  /// Runs in place of the gradient; usually null.
  std::unique_ptr<function_job> function;
  /// The number of steps that the node completed before this job.
  int64_t step = 0;
  /// Whether more local steps follow, so that the model may stay in the Python
  /// executor. Such a step is recorded without its tensors even if the model
  /// does return, which makes the recording the same in both cases.
  bool is_inner_step = false;
  /// The parameters at the start, if the model has changed `tensors.weights`.
  at::Tensor weights_before;
  /// The part of the results that belongs to the Q personal parameters, which
  /// the node trains for itself and never sends.
  at::Tensor personal_gradient;
  tensor_mask personal_missing;
  gradient_summary summary;
  /// `cost` and `backward` are not restored from snapshots.
  compute_service::cost cost;
  backward_pass backward;
  /// The computation's duration on the virtual clock, without the time that it
  /// waits for the device.
  compute_model::duration modeled_time{0};
  /// When the result is needed; set only at a federated client on the virtual
  /// clock, whose job runs shortly before then.
  std::optional<compute_model::duration> due;
  /// Origin of the completion event. Only the node accesses this and
  /// `abandoned`.
  event_origin origin{.kind = event_kind::gradient_ready};
  /// The job still runs to completion, but its result is discarded.
  bool abandoned = false;
  /// Whether the job computes only the loss. `tensors.gradient` is then
  /// undefined.
  bool only_evaluates = false;

  /// Takes the node's current model as the input.
  void bind(training_state& training);

  /// Whether the node still has the weights and buffers of `bind`.
  bool is_bound_to(const parameter_vector& vectors) const;

  /// Releases the input and result tensors, and the copy of the optimizer.
  void unbind();

  /// Computes, accumulates and clips the gradient, and applies `attack`.
  void run();

  /// Returns the gradient's weight in a mean over several batches: the number
  /// of terms in its loss, or 1 if the loss is their sum.
  double count() const;

  /// Whether the job itself measures the gradient's norm. For a model on a
  /// device, that saves the node a wait.
  bool measures_gradient() const;

  /// Commits the computed gradient to `training` and releases `tensors`.
  /// @param updates_buffers whether to commit the changes of the buffers, too
  void commit(training_state& training, bool updates_buffers);

  /// Saves or restores the job as completed.
  void visit_state(state_visitor& visitor, caf::actor_system& system,
                   training_state& training);

private:
  void compute_loss();
  void compute_gradient();
  void run_function();
  /// Sets `tensors.norm` if the job `measures_gradient`.
  void measure_gradient();
};

} // namespace caps
