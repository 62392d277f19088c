#pragma once

#include "actors/node/step/gradient_job.hpp"
#include "messages/base/random_stream.hpp"
#include "models/data/sampler.hpp"

#include <caf/fwd.hpp>

#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace caps {

/// Prepares a node's gradient computations and submits them to the compute
/// threads, one at a time, on behalf of `node_computation`. Owns the sampler,
/// the random streams for augmentation, dropout and compute time, and the
/// pending job.
class gradient_runner {
public:
  /// @param shard the node's sample indices; empty at a node without data
  /// @param privacy null, or the node's budget, which must outlive this object
  gradient_runner(std::shared_ptr<const node_environment> environment,
                  node_id id, std::vector<int64_t> shard,
                  privacy_budget* privacy);

  /// Redistributes the samples of absent nodes for a new membership view (the
  /// list of live nodes), if the scenario asks for it. A changed assignment
  /// takes effect after the current pass over the data.
  /// @returns the number of samples inherited from other nodes; empty if the
  ///   assignment is unchanged
  std::optional<size_t> inherit(int64_t view,
                                const std::vector<node_id>& live_nodes);

  /// Returns the weights of the nodes' gradients under which all samples count
  /// equally, including redistributed ones.
  std::vector<int64_t> shard_weights() const;

  /// Returns the optimizer steps in one pass over the node's samples.
  /// @throws input_error if it has none
  int64_t steps_per_pass() const;

  /// Whether the node has samples and has computed, but never drawn a batch.
  bool has_unread_samples() const noexcept {
    return sampler_ && begun_ > 0 && last_batches_.empty();
  }

  /// Moves a data stream or a task's sampler to the position that it has after
  /// `steps` steps, unless the node has already drawn a batch. A restarted
  /// process thus does not repeat the samples of its predecessor.
  void skip_steps(int64_t steps);

  /// Creates the pending job, and draws its batches and its simulated duration.
  /// The caller binds and submits the job, unless the Python executor has
  /// already computed this step.
  /// @param backlog simulated time until the device is free
  /// @throws input_error if the node cannot draw or repeat the batches
  /// @pre no job is pending
  gradient_job& draw(const model_work& work, training_state& training,
                     const compute_model& speed,
                     compute_model::duration backlog);

  /// Waits for the pending function, and multiplies its simulated duration by
  /// the cost that it has returned.
  void charge_returned_cost();

  /// Runs the pending job, and then `done`.
  void submit(compute_service::completion done);

  /// Returns the batches that the next `steps` steps will draw, unless the
  /// membership changes. It stops before a step whose sampler throws.
  std::vector<std::vector<mini_batch>> peek(int64_t steps);

  /// Starts a job that runs a launched program's work instead of a gradient.
  void start(caf::scheduled_actor* self, const program_work& work);

  /// Returns the pending job, or null.
  gradient_job* in_progress() const noexcept { return pending_.get(); }

  /// Waits for the pending job and returns it; call after receiving `computed`.
  /// Rethrows the job's exception.
  std::shared_ptr<gradient_job> take();

  /// Keeps a consumed job so that its memory can be reused.
  void recycle(std::shared_ptr<gradient_job> job) { spare_ = std::move(job); }

  /// Blocks until the computation completes. The job stays pending until
  /// `computed` arrives.
  void wait() const { environment_->compute->pool().finish(ticket_); }

  /// Whether `wait` would block.
  bool is_running() const noexcept { return !compute_pool::has_ended(ticket_); }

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
  /// @param training already visited
  void visit_state(state_visitor& visitor, caf::actor_system& system,
                   training_state& training);

private:
  /// The membership from which the node's samples follow: its own shard, plus
  /// its share of the shards of absent nodes.
  struct sample_assignment {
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

  void require_samples() const;
  /// Makes `function` repeat `random_pass_`.
  /// @throws input_error if `same_batch` could also mean another pass
  void repeat_random_pass(model_function& function);
  /// Returns the `count` batches after the one that was just drawn.
  const std::vector<upcoming_batch>& look_ahead(int64_t count);
  /// Returns a recycled or new job.
  std::shared_ptr<gradient_job> acquire_job();
  /// The number of mini-batches in the next step.
  int64_t batches_per_step() const;
  /// Draws `count` mini-batches, reusing the memory of `batches`.
  void draw_batches(std::vector<mini_batch>& batches, int64_t count);
  void draw_cost(const model_work& work, const compute_model& speed,
                 compute_model::duration backlog);
  void visit_last_batches(state_visitor& visitor);
  /// Returns the samples of absent nodes that this node takes over.
  std::vector<int64_t> inherited(const sample_assignment& assignment) const;
  /// Replaces the sampler with one for the samples of `assignment`.
  void begin(sample_assignment assignment);
  void visit_assignment(state_visitor& visitor);
  void visit_pending(state_visitor& visitor, caf::actor_system& system,
                     training_state& training);

  std::shared_ptr<const node_environment> environment_;
  node_id id_;
  /// Null unless the node runs DP-SGD.
  privacy_budget* privacy_;
  /// Absent at a node without data.
  std::optional<sampler> sampler_;
  /// For `model_work::same_batch`.
  std::vector<mini_batch> last_batches_;
  /// The `pass_field` of the latest function since `last_batches_`, and the
  /// number of such functions that were not repeated.
  at::Tensor random_pass_;
  int64_t unrepeated_passes_ = 0;
  /// Only a hint for prefetching, and therefore not part of the state.
  std::optional<lookahead> lookahead_;
  /// Members of the current view; empty unless samples are redistributed.
  std::vector<int64_t> members_;
  sample_assignment assignment_;
  std::optional<sample_assignment> next_assignment_;
  /// Number of gradient computations started.
  size_t begun_ = 0;
  random_stream time_stream_;
  random_stream dropout_stream_;
  std::shared_ptr<gradient_job> pending_;
  compute_pool::ticket ticket_;
  std::shared_ptr<gradient_job> spare_;
};

} // namespace caps
