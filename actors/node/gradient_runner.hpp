#pragma once

#include "actors/compute/compute_model.hpp"
#include "actors/node/node_config.hpp"
#include "actors/node/private_gradient.hpp"
#include "messages/base/random_stream.hpp"
#include "models/data/sampler.hpp"
#include "models/optim/custom_step.hpp"
#include "models/tensor/parameter_vector.hpp"
#include "models/training/gradient.hpp"

#include <caf/fwd.hpp>

#include <memory>
#include <optional>
#include <utility>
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
};

/// The inputs and results of one gradient computation. Shared by the node and
/// the compute thread.
struct gradient_job {
  std::shared_ptr<const node_environment> environment;
  /// Includes a private copy of the buffers.
  gradient_tensors tensors;
  /// The node's averaged buffers and their version when the job started;
  /// undefined if the model has no buffers.
  at::Tensor buffers_before;
  uint64_t buffers_version = 0;
  /// More than one with gradient accumulation.
  std::vector<mini_batch> batches;
  /// Replaces `batches` under DP-SGD.
  std::optional<private_gradient> private_batch;
  /// Their number, which a restored job also has.
  int64_t batch_count = 0;
  /// What a custom training step advances; see `custom_step_optimizer::lend`.
  std::unique_ptr<caps::optimizer> optimizer;
  /// Set at a Byzantine node.
  std::optional<byzantine_attack> attack;
  /// The parameter offset used in the forward pass; usually undefined.
  at::Tensor weights_change;
  /// The part of the results that belongs to the personal parameters, [Q].
  at::Tensor personal_gradient;
  tensor_mask personal_missing;
  gradient_summary summary;
  /// Not restored from snapshots.
  backward_pass backward;
  /// The computation's duration on the virtual clock, without the backlog.
  compute_model::duration modeled_time{0};
  /// Origin of the completion event. Only the node accesses this and
  /// `abandoned`.
  event_origin origin{.kind = event_kind::gradient_ready};
  /// The job still runs to completion, but its result is discarded.
  bool abandoned = false;

  /// Computes, accumulates and clips the gradient, and applies `attack`.
  void run();

  /// Returns `gradient_ready::count`.
  double count() const;

  /// Commits the computed gradient to `target` and releases `tensors`.
  /// @param updates_buffers whether to commit the changes of the buffers, too
  void commit(parameter_vector& target, bool updates_buffers);

  /// Saves or restores the job as completed.
  void visit_state(state_visitor& visitor, caf::actor_system& system);
};

/// Runs a node's gradient computations. Owns the sampler, the random streams
/// for augmentation, dropout and compute time, and the pending job.
class gradient_runner {
public:
  /// @param shard the node's sample indices; unused unless `has_data`
  /// @param privacy null, or the node's budget, which must outlive this object
  gradient_runner(std::shared_ptr<const node_environment> environment,
                  node_id id, bool has_data, std::vector<int64_t> shard,
                  privacy_budget* privacy);

  /// Redistributes the samples of absent nodes for a new view
  /// (`training_config::shared`). A changed assignment takes effect after the
  /// current pass over the data.
  /// @returns the number of samples inherited from other nodes; empty if the
  ///   assignment is unchanged
  std::optional<size_t> inherit(int64_t view,
                                const std::vector<node_id>& live_nodes);

  /// Implements `node_context::shard_weights`.
  std::vector<int64_t> shard_weights() const;

  /// Implements `node_context::steps_per_pass`; 0 without data.
  int64_t steps_per_pass() const;

  /// Moves a stream or a task's sampler to the position that it has after
  /// `steps` steps, unless the node has already drawn a batch. A restarted
  /// process thus does not repeat the samples of its predecessor.
  void skip_steps(int64_t steps);

  /// Starts computing the gradient of the next step at the current
  /// parameters. `self` receives `computed` on completion.
  /// @param backlog simulated time until the device is free
  /// @param custom_step null unless the task has its own training step
  /// @pre no job is pending
  gradient_job& start(caf::scheduled_actor* self, parameter_vector& parameters,
                      const compute_model& speed,
                      compute_model::duration backlog,
                      const std::optional<byzantine_attack>& attack,
                      custom_step_optimizer* custom_step);

  /// The same for a job without tensors, which runs a program's work.
  gradient_job& start(caf::scheduled_actor* self, const program_work& work);

  /// Returns the pending job, or null.
  gradient_job* in_progress() const noexcept { return pending_.get(); }

  /// Waits for the pending job and returns it; call after receiving `computed`.
  /// Rethrows the job's exception.
  std::shared_ptr<gradient_job> take();

  /// Keeps a consumed job so that its memory can be reused.
  void recycle(std::shared_ptr<gradient_job> x) { spare_ = std::move(x); }

  /// Blocks until the computation completes. The job stays pending until
  /// `computed` arrives.
  void wait() const { environment_->compute->pool().finish(ticket_); }

  /// Like `wait`, and returns whether the job has not thrown.
  bool succeeds() const;

  /// Discards the pending job; call after receiving `computed`.
  void drop() noexcept {
    pending_.reset();
    ticket_.reset();
  }

  /// Marks the pending job's result as unwanted.
  void abandon() noexcept {
    if (pending_)
      pending_->abandoned = true;
  }

  /// Saves or restores the state, treating a pending job as completed.
  /// @param parameters the vector passed to `start`, already visited
  void visit_state(state_visitor& visitor, caf::actor_system& system,
                   const parameter_vector& parameters);

private:
  /// Determines the samples that the node iterates over.
  struct walk {
    /// The view that introduced the assignment.
    int64_t view = 0;
    /// The members of that view.
    std::vector<int64_t> live_nodes;
  };

  /// Copies of the sampler and the seeds that run ahead of the node.
  struct lookahead {
    sampler batches;
    random_stream seeds;
    std::vector<upcoming_batch> drawn{};
  };

  /// Returns the `count` batches after the one that was just drawn.
  const std::vector<upcoming_batch>& look_ahead(int64_t count);
  /// Returns a recycled or new job.
  std::shared_ptr<gradient_job> acquire_job();
  /// Draws the mini-batches of the next step, reusing the memory of `batches`.
  void draw_batches(std::vector<mini_batch>& batches);
  std::vector<int64_t> inherited(const walk& x) const;
  void begin(walk x);
  void visit_assignment(state_visitor& visitor);
  void visit_pending(state_visitor& visitor, caf::actor_system& system,
                     const parameter_vector& parameters);

  std::shared_ptr<const node_environment> environment_;
  node_id id_;
  /// Null unless the node runs DP-SGD.
  privacy_budget* privacy_;
  /// Absent at a node without data.
  std::optional<sampler> sampler_;
  /// Only a hint for prefetching, and therefore not part of the state.
  std::optional<lookahead> lookahead_;
  /// Members of the current view; empty unless samples are redistributed.
  std::vector<int64_t> members_;
  walk assignment_;
  std::optional<walk> next_assignment_;
  /// Number of gradient computations started.
  size_t begun_ = 0;
  random_stream time_stream_;
  random_stream dropout_stream_;
  std::shared_ptr<gradient_job> pending_;
  compute_pool::ticket ticket_;
  std::shared_ptr<gradient_job> spare_;
};

} // namespace caps
