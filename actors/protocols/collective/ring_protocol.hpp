#pragma once

#include "actors/node/protocol.hpp"
#include "actors/protocols/base/deadline.hpp"
#include "actors/protocols/collective/ring_allreduce.hpp"
#include "actors/protocols/collective/ring_channel.hpp"
#include "actors/protocols/collective/ring_replica.hpp"

#include <cstdint>
#include <vector>

namespace caps {

/// Base class of protocols whose nodes average a vector with a ring all-reduce
/// and keep identical replicas. Its factory must return true from `forms_ring`.
///
///   compute ──> local_step ──> all-reduce ──> apply_mean ──> next step
///                   └──────────── no term ───────────────────────^
///
/// A new view interrupts the all-reduce, which some nodes may have completed.
/// The new ring first makes its replicas equal (see `ring_replica`). If any
/// node had completed the all-reduce, the others have then copied its result
/// and count the step. Otherwise all nodes repeat it with the same terms.
///
/// A node that is cut off from the ring waits for a later view. It then copies
/// a replica and counts the steps that it missed without computing them.
///
/// A finished node cannot be copied from. With elastic membership, the last
/// step therefore ends with a barrier: an all-reduce of an empty vector.
///
/// Averaged buffers are appended to the term. Messages are not retransmitted: a
/// node fails after `communication.max_missed` timeouts in a row.
class ring_protocol : public protocol, private replicated_state {
public:
  caf::behavior behavior() final;
  bool on_gradient(const gradient_ready& x) final;
  std::vector<waiting> waits() const final;
  bool neighbors_changed(const edge_changes&) final;

  /// Overrides of these two must call this implementation first.
  void share_state(state_visitor& visitor) override;
  bool visit_state(state_visitor& visitor) override;

protected:
  /// @param sparse whether to omit runs of zeros from the messages
  ring_protocol(node_context& context, bool sparse);

  node_context& context() noexcept { return context_; }

  /// Size of the chunks sent so far, before and after omitting zeros.
  uint64_t dense_bytes() const noexcept { return dense_bytes_; }
  uint64_t sparse_bytes() const noexcept { return sparse_bytes_; }

  /// Called before the first gradient computation.
  virtual void begin() {}

  /// Uses the gradient of this step. Returns the node's term of the mean, of
  /// shape [P], or an undefined tensor if the step has no all-reduce. All nodes
  /// must agree on those steps.
  virtual at::Tensor local_step(const gradient_ready& x) = 0;

  /// Updates the replica from the mean of the terms, of shape [P].
  virtual void apply_mean(const at::Tensor& mean) = 0;

  void visit_replicated(state_visitor&) override {}

private:
  enum class phase : uint8_t {
    /// The step has not begun.
    ready,
    computing,
    /// The all-reduce of `term_` has not begun in this view.
    has_term,
    reducing,
    finished,
  };

  void form_ring();
  /// Does everything that is possible without another event.
  void proceed();
  /// Returns false if the next action needs another event.
  bool advance();
  void start_allreduce();
  bool receive_chunk();
  void send_chunk(const at::Tensor& chunk);
  at::Tensor chunk_in(const generic_message& x);
  void commit(const at::Tensor& mean);
  void end_step();
  /// Whether only a gradient or a view lets the node continue, if anything.
  bool is_idle() const;
  /// Whether another node has completed the all-reduce of this step, or of a
  /// later one.
  bool is_behind() const;
  bool is_waiting() const;
  void set_timer();
  node_context::duration timeout() const;
  void handle_timer();
  void handle_timeout();

  node_context& context_;
  bool sparse_;
  ring_channel channel_;
  ring_replica replica_;
  ring_allreduce allreduce_;
  deadline deadline_;
  phase phase_ = phase::ready;
  /// Kept until the step ends, to repeat an interrupted all-reduce.
  at::Tensor term_;
  /// Whether only the final barrier is left.
  bool is_closing_ = false;
  /// Timeouts since the last message.
  int64_t missed_ = 0;
  uint64_t dense_bytes_ = 0;
  uint64_t sparse_bytes_ = 0;
};

/// The scenario settings that a `ring_protocol` uses.
used_settings used_on_ring();

/// Returns the cost of one all-reduce every `steps` steps.
round_cost allreduce_cost(const node_setting& node, int64_t steps);

} // namespace caps
