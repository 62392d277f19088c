#pragma once

#include "actors/protocols/base/peer_protocol.hpp"
#include "models/consensus/dual_edge.hpp"
#include "models/tensor/flat_buffer.hpp"

#include <span>

namespace caps {

/// Base class for protocols that reach consensus through one dual variable per
/// edge (PDMM and ADMM, with SGD or ISVR). It stores and exchanges the duals of
/// both directions; a subclass supplies the update rule.
class primal_dual_protocol : public peer_protocol {
public:
  caf::behavior behavior() override;
  bool visit_state(state_visitor& visitor) override;

protected:
  struct traits {
    /// Returns the edge sign a_ij for two node ids.
    double (*sign)(int64_t own, int64_t other) = nullptr;
    /// Whether messages also carry the parameters, for a proximal term.
    bool sends_weights = false;
  };

  primal_dual_protocol(node_context& node, const traits& how);

  /// Writes the updated parameters to `next` and the outgoing duals to `edges`.
  /// All tensors have shape [P].
  virtual void apply_rule(const at::Tensor& weights, const at::Tensor& gradient,
                          std::span<const dual_edge> edges,
                          const at::Tensor& next)
    = 0;

private:
  void begin() override;
  void send_to(size_t index) override;
  void update() override;
  bool edges_changed(const edge_changes& x) override;
  dual_edge new_edge(node_id other);
  void neutralize(dual_edge& edge);
  void take(const dual& x);

  /// Returns the gradient as transformed by the optimizer (see
  /// `step_direction`).
  at::Tensor rule_gradient();

  traits traits_;
  std::vector<dual_edge> edges_;
  /// Outgoing dual for each neighbor.
  std::vector<flat_buffer> prepared_;
  /// Holds the optimizer's direction when it is not the gradient itself.
  at::Tensor direction_;
};

} // namespace caps
