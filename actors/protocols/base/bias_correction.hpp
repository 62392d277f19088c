#pragma once

#include "actors/protocols/base/peer_protocol.hpp"

#include <span>
#include <utility>
#include <vector>

namespace caps {

/// Base of the protocols that accumulate differences to their neighbors in a
/// correction term: C-ADMM, D^2, exact diffusion and gradient tracking. They
/// reach the minimizer only while the corrections of all nodes sum to zero.
///
/// This class records the flow f_ij that each edge has added to the correction,
/// one vector of shape [P] per edge, and maintains f_ij = -f_ji as push-flow
/// does (Gansterer et al. 2013). A `dual` message replaces the regular one for
/// this:
///
/// - A node that has dropped a neighbor sends it empty messages, and both ends
///   take the edge's flow out of their corrections.
/// - In synchronous mode, a node that missed a message sends its flow once the
///   edge is on time again, and the other end adopts the negative. If that
///   message is missed in turn, the other end repeats the repair.
///
/// Requires an undirected graph and an exchange in every step.
class bias_correction : public peer_protocol {
public:
  bool visit_state(state_visitor& visitor) override;
  bool neighbors_changed(const edge_changes& x) override;

protected:
  bias_correction(node_context& node, exchange_order order);

  /// Like `handlers_for`, with the repair messages added.
  template <class Message, class Function>
  caf::behavior handlers_with_repair(Function apply) {
    return handlers_for<Message, dual>(
      [this, regular = std::move(apply)](const Message& x) {
        auto& from = edges_[index_of(x.stamp.source)];
        from.received = content::regular;
        from.received_step = x.stamp.step;
        regular(x);
      },
      [this](const dual& x) { take_repair(x); });
  }

  /// Records that this update adds `factors[j] * (received[j] - own)` to the
  /// correction for each active neighbor j.
  void record_flows(const at::Tensor& own, std::span<const at::Tensor> received,
                    std::span<const double> factors);

  /// Sends the protocol's own message to neighbor number `index`.
  virtual void send_regular(size_t index) = 0;

  /// Updates the parameters from the active neighbors; calls `record_flows`.
  virtual void apply_rule() = 0;

  /// Adds `change`, of shape [P], to the correction.
  virtual void shift_correction(const at::Tensor& change) = 0;

private:
  enum class content : uint8_t { regular, flow, empty };

  struct edge {
    /// Undefined while it is zero.
    at::Tensor flow{};
    /// The neighbor's flow, from its arrival to the end of that update.
    at::Tensor remote_flow{};
    content received = content::regular;
    int64_t received_step = -1;
    /// The two ends may disagree about the flow.
    bool inconsistent = false;
    /// This node sends its flow for the next update.
    bool repairing = false;
  };

  void send_to(size_t index) final;
  void update() final;
  bool is_usable(size_t index) const final;
  void take_repair(const dual& x);
  void reconcile(edge& x);
  const at::Tensor& flow_of(edge& x);

  std::vector<edge> edges_;
};

} // namespace caps
