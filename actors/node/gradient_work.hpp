#pragma once

#include "actors/compute/compute_model.hpp"
#include "actors/node/node_config.hpp"
#include "models/data/sampler.hpp"
#include "models/gradient.hpp"
#include "models/parameter_vector.hpp"
#include "models/random_stream.hpp"

#include <caf/fwd.hpp>

#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace caps {

class state_visitor;

/// A gradient under way, or computed and not yet taken: what it is computed
/// from, and what that leaves behind. Shared by the node and the thread that
/// computes.
struct gradient_job {
  std::shared_ptr<const node_environment> environment;
  /// With buffers of its own.
  gradient_tensors tensors;
  /// Those of the node when it began, and their version; undefined for none.
  at::Tensor buffers_before;
  uint64_t buffers_version = 0;
  std::vector<int64_t> samples;
  uint64_t augmentation_seed = 0;
  uint64_t dropout_seed = 0;
  gradient_summary summary;
  /// Where the event of its end comes from; for the node alone, as the next.
  event_origin origin{.kind = event_kind::gradient_ready};
  /// Nobody wants it any more; its computation ends as it would.
  bool abandoned = false;

  /// Computes it.
  void run();

  /// Makes it the newest gradient of `target`, once it was computed, with what
  /// it has changed in the buffers, and lets go of all tensors.
  void commit(parameter_vector& target);

  /// It counts as computed.
  void visit_state(state_visitor& visitor, caf::actor_system& system);
};

/// How a node computes gradients: the order of its samples, the streams of
/// augmentation, dropout and computing time, and the gradient under way.
class gradient_work {
public:
  /// @param shard samples that belong to the node; not used at a parameter
  /// server, which computes none
  gradient_work(std::shared_ptr<const node_environment> environment, node_id id,
                node_role role, std::vector<int64_t> shard);

  /// These take part from view `view` on. If what they leave to this node
  /// changes (`node_environment::shared`), its walk begins anew with that after
  /// the pass under way; then returns how many samples it has of others.
  std::optional<size_t> inherit(int64_t view,
                                const std::vector<node_id>& living);

  /// Implements `node_context::shard_weights`.
  std::vector<int64_t> shard_weights() const;

  /// Computes the gradient of the next mini-batch at the current parameters.
  /// `self` gets `computed` in answer. One computation at a time.
  gradient_job& start(caf::event_based_actor* self,
                      parameter_vector& parameters, const compute_model& speed);

  /// The gradient whose answer is still to come; null for none.
  gradient_job* under_way() const noexcept { return pending_.get(); }

  /// Takes it, once it is there: its answer has come. Rethrows what the
  /// computation threw.
  std::shared_ptr<gradient_job> take();

  /// Gives back one that is of no use any more: its memory is.
  void give_back(std::shared_ptr<gradient_job> x) { spare_ = std::move(x); }

  /// Returns once nothing is being computed. The answer is still to come.
  void wait() const { environment_->compute->pool().finish(ticket_); }

  /// Its answer has come, but nobody wants it.
  void drop() noexcept {
    pending_.reset();
    ticket_.reset();
  }

  /// Nobody wants the gradient under way any more.
  void abandon() noexcept {
    if (pending_)
      pending_->abandoned = true;
  }

  /// A gradient under way counts as computed. `parameters` are those that it
  /// was begun with, which have been visited.
  void visit_state(state_visitor& visitor, caf::actor_system& system,
                   const parameter_vector& parameters);

private:
  /// Which samples the node walks over.
  struct walk {
    /// The view that it came with.
    int64_t view = 0;
    /// Who takes part.
    std::vector<int64_t> living;
  };

  /// One to fill in.
  std::shared_ptr<gradient_job> fresh_job();
  std::vector<int64_t> inherited(const walk& x) const;
  void begin(walk x);
  void visit_walk(state_visitor& visitor);
  void visit_pending(state_visitor& visitor, caf::actor_system& system,
                     const parameter_vector& parameters);

  std::shared_ptr<const node_environment> environment_;
  node_id id_;
  /// Absent at a parameter server.
  std::optional<sampler> sampler_;
  /// Members of the current view; empty unless samples are redistributed.
  std::vector<int64_t> members_;
  walk walk_;
  std::optional<walk> next_walk_;
  /// How many gradients were begun.
  size_t begun_ = 0;
  random_stream time_stream_;
  random_stream dropout_stream_;
  std::shared_ptr<gradient_job> pending_;
  compute_pool::ticket ticket_;
  std::shared_ptr<gradient_job> spare_;
};

} // namespace caps
