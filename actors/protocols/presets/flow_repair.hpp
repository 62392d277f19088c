#pragma once

#include "actors/node/edge_changes.hpp"
#include "actors/node/node_context.hpp"
#include "actors/protocols/core/continuation.hpp"

#include <functional>
#include <optional>
#include <vector>

namespace caps {

/// Lets C-ADMM, D^2, exact diffusion and gradient tracking survive missed
/// messages. These algorithms accumulate differences to their neighbors in a
/// correction term, and reach the minimizer only while the corrections of all
/// nodes sum to zero. A message that only one end of an edge uses breaks that
/// sum.
///
/// For `peer_role`, this class records the total "flow" f_ij that each edge has
/// added to the correction, one vector of shape [P] per edge. It restores f_ij
/// = -f_ji as push-flow does (Gansterer et al. 2013), by sending a repair
/// message in place of the regular one:
///
/// - A node that has excluded a neighbor sends it empty messages, and both ends
///   take the edge's flow out of their corrections.
/// - In synchronous mode, a node that missed a message sends its flow once the
///   edge is on time again, and the other end adopts the negative. If that
///   message is missed in turn, the other end repeats the repair.
///
/// Requires an undirected graph and an exchange in every step. Edges are given
/// by their neighbor's index.
class flow_repair {
public:
  /// @param shift adds its argument, of shape [P], to the correction
  flow_repair(node_context& node, std::function<void(const at::Tensor&)> shift);

  /// Records that this update adds `factor` (received - own) to the correction.
  void record(size_t index, const at::Tensor& own, const at::Tensor& received,
              double factor);

  /// Returns the message to send in place of the regular one, if any.
  /// @param dropped whether this node has excluded the neighbor
  std::optional<named_values> repair_message(size_t index, bool dropped);

  /// Notes a neighbor's message. Returns false if it is a regular one.
  bool consume(size_t index, const message& received);

  /// Whether this update may use the edge. Both ends skip it if either has sent
  /// a repair message.
  bool is_usable(size_t index) const;

  /// Call this for each edge after an update. If either end has excluded the
  /// other, it takes the edge's flow out of the correction.
  /// @param was_due whether the update waited for a message on every edge
  void end_update(size_t index, bool dropped, bool was_due);

  /// Every node restarts its correction from zero when the membership changes.
  void enter_view(const edge_changes& changes);

  void visit_state(state_visitor& visitor);

private:
  /// What the neighbor's latest message held.
  enum class content : uint8_t {
    /// The algorithm's own message; the only kind that an update can use.
    regular,
    /// The neighbor's flow on this edge, to compare with this node's.
    flow,
    /// Nothing, because the neighbor has excluded this node. The edge's flow is
    /// then undone.
    empty,
  };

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

  void reconcile(edge& link);
  const at::Tensor& flow_of(edge& link);

  node_context& node_;
  std::function<void(const at::Tensor&)> shift_;
  std::vector<edge> edges_;
};

} // namespace caps
