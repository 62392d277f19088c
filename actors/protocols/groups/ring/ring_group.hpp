#pragma once

#include "actors/protocols/core/collective.hpp"
#include "actors/protocols/core/update_codec.hpp"
#include "actors/protocols/groups/ring/compressed_allreduce.hpp"
#include "actors/protocols/groups/ring/ring_replica.hpp"

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <vector>

namespace caps {

/// Gives a role the collective operations `average` and `all_gather` over a
/// directed ring of all nodes. Every node gets the same bits from each
/// operation, so the nodes can keep identical replicas of the model. The
/// protocol's factory derives from `ring_factory`, or overrides the same
/// functions.
///
///     void start() override { gradient(&peer::reduce); }
///     void reduce() { ring_.average(last_gradient(), &peer::update); }
///     void update(const averaged& result) {
///       optimizer_step(result.mean);
///       start();
///     }
///
/// All nodes must start the same operations in the same order, or the run
/// fails. They must also be in the same step, unless operations overlap
/// computations.
///
/// With `collective = "butterfly"`, the nodes send their data directly to each
/// other. They fall back to the ring while a network partition separates two of
/// them.
///
/// Two side effects keep the optimizers identical. A step on a result has the
/// same learning rate on all nodes, even if the schedule follows the time; see
/// `ring_percents`. Each operation except `average_fragment` also tells the
/// optimizer which tensors have no gradient on any node, as with DDP's
/// `find_unused_parameters`.
///
/// A new membership view (a change of the live nodes) interrupts the pending
/// operation. If a node of the new ring has completed it, the others get its
/// result. Otherwise they repeat it with the same arguments.
///
/// A node that joins, or has missed more than one result, does not run
/// `role::start`. It copies another node's step, `role_base::phase` (the
/// position in the algorithm) and replica. The replica consists of the
/// parameters, the averaged buffers, the optimizer and all declared state that
/// is not `never_copied`. If the other node has an operation pending, the new
/// node abstains: it contributes nothing, but gets the result. If no node is
/// left to copy a phase from, `start` runs again on all nodes, with the newest
/// replica.
///
/// A finished node cannot be copied from. With elastic membership, the last
/// step therefore ends with a barrier.
///
/// An all-reduce passes through `compressed_allreduce`, `bucketed_allreduce`,
/// and `ring_reducer` or `butterfly_reducer`. `ring_replica` handles membership
/// changes. In a simulation, `condensed_ring` may stand in for the messages.
class ring_group : public collective {
public:
  /// Attaches the group to `owner`, which must outlive it.
  explicit ring_group(role_base& owner, ring_options options = {});

  /// Averages a flat vector over all nodes, with equal weights unless
  /// `ring_options::weights_by_count` is set. Without a compressor, `own` may
  /// have any length that is the same on all nodes.
  /// @throws error if an operation is pending
  using collective::average;

  /// The consecutive ranges into which the parameters are split. See
  /// `ring_options::fragments_of`.
  const std::vector<element_range>& fragments() const noexcept {
    return fragments_;
  }

  /// Averages an update of one of the `fragments`. It writes to neither the
  /// model nor the optimizer's state, so training may continue meanwhile.
  /// @param buffers replaces the model's, if these are averaged; their mean is
  ///   `averaged::buffers`
  /// @throws error if an operation is pending, or `own` has another length
  void average_fragment(size_t fragment, at::Tensor own,
                        const at::Tensor& buffers,
                        continuation_for<averaged> then) {
    average_fragment(fragment, std::move(own), buffers,
                     owner_.resolve(std::move(then)));
  }

  /// Gives every node the values of all nodes. The fields and their lengths may
  /// differ between nodes. Each node sends n - 1 messages.
  /// @throws error if an operation is pending
  using collective::all_gather;

  /// Gives the optimizer the learning rate for the result of the next
  /// operation, which is the same on all nodes. Each operation does so itself.
  void use_next_rate();

  /// Whether an operation is pending, or the ring is being formed.
  bool is_awaited() const noexcept {
    return operation_ || !replica_.is_formed();
  }

  bool replaces_start() const override { return replica_.replaces_start(); }
  void share_phase(state_visitor& visitor) override {
    replica_.share_phase(visitor);
  }
  /// Checks an incoming message before the node collects it, to detect a sender
  /// that has started a different operation.
  void observe_post(const protocol_message& post) override {
    links_.check(post);
  }
  void start() override { replica_.start(); }
  void enter_view(const edge_changes& changes) override;
  void begin_gradient() override;
  void observe(const gradient_ready& batch) override;
  bool delays_last_step() override;
  void add_metrics(std::vector<metric_value>& metrics) override;

  /// Whether the node has a compressor, but has compressed nothing.
  bool is_codec_unused() const noexcept {
    return !options_.compression.none() && !has_compressed_;
  }

protected:
  // Overloads that take a handler's name; see dynamic_groups.hpp.
  void average(at::Tensor own, continuation then) override;
  void all_gather(named_values own, continuation then) override;
  void average_fragment(size_t fragment, at::Tensor own,
                        const at::Tensor& buffers, continuation then);

private:
  /// How the residual of one quantity follows the learning rate.
  struct residual_state {
    residual_scaler scaler;
    /// Whether a term was the node's gradient, or a result went to its
    /// optimizer. That stands in for `ring_options::terms`, if they are
    /// `other`.
    bool is_gradient = false;
  };

  residual_state& residual_of(const ring_operation& operation);
  /// Returns the `gradient_to_send::residual_scale` of a new operation.
  std::optional<double> next_residual_scale(const ring_operation& operation);
  update_codec& codec_of(const ring_operation& operation);
  std::string center_name(const ring_operation& operation) const;
  bool is_all_reduce(collective_id::type use) const;
  at::Tensor own_buffers() const;
  void begin_average(ring_operation next, const at::Tensor& buffers);
  void begin(ring_operation next, const at::Tensor& buffers);
  void log_route();
  /// Sends the first message of the pending operation, if the ring is ready.
  void launch();
  void complete(ring_result result);
  /// Ends the pending operation and runs its continuation.
  void apply(ring_result result);
  void finish_allreduce(at::Tensor mean, tensor_mask missing);
  named_values for_gathering(named_values values);
  void warn_of_gathering(int64_t compressed_bytes, int64_t bytes);
  void start_gathering(named_values own);
  void receive_all_values(const event& result);
  void pass_on(named_values values);
  void receive_values(const event& result);
  void finish_gathering();
  at::Tensor average_buffers(std::vector<message>& members);
  /// Like `aggregate`, but shares the work with the nodes of a simulation.
  at::Tensor aggregate_once(std::vector<message> members);
  at::Tensor aggregate(std::vector<message> members);

  ring_options options_;
  std::vector<element_range> fragments_;
  /// One for each fragment, if terms are compressed before the operation.
  std::deque<update_codec> codecs_;
  std::map<int64_t, residual_state> residuals_;
  bool has_compressed_ = false;
  bool has_warned_ = false;
  ring_links links_;
  std::optional<ring_operation> operation_;
  ring_replica replica_;
  /// The missing tensors and the `gradient_ready::count` of this node's last
  /// gradient.
  tensor_mask own_missing_;
  double own_count_ = 0;
  /// Whether an operation has ever been pending during a computation. The step
  /// in which the next one begins may then depend on timing.
  bool overlaps_ = false;
  /// The tensors for which no node heard from in this operation has a gradient.
  tensor_mask missing_;
  /// Whether `operation_` has begun in this view.
  bool is_launched_ = false;
  compressed_allreduce allreduce_;
  /// The values that an all-gather has received, in the order of the roster.
  std::vector<named_values> gathered_;
  /// Each quantity's previous aggregate, if the rule needs it.
  named_values centers_;
  bool has_passed_barrier_ = false;
  /// The bytes that compression has saved in the terms that this node has sent
  /// or forwarded.
  int64_t bytes_saved_ = 0;
};

/// The scenario settings that a protocol on a `ring_group` uses.
used_settings used_on_ring();

} // namespace caps
