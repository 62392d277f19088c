#pragma once

#include "actors/protocols/presets/peer_algorithm.hpp"
#include "models/rules/dual_edge.hpp"

namespace caps {

/// Base class of algorithms that reach consensus through one dual variable per
/// edge (PDMM and ADMM, with SGD or ISVR). It stores and exchanges the duals of
/// both directions; a subclass supplies the update rule. The dual of a new edge
/// starts at zero at both ends.
///
/// If node i weights its duals by eta_i, the fixed point has sum_i g_i/eta_i =
/// 0. The published rules derive eta_i from the node's own degree, which is
/// biased on irregular graphs. By default, all nodes use the mean degree
/// instead.
///
/// With a compressor, a received dual moves by the compressed difference to the
/// sender's, as in C-ECL (Takezawa et al. 2022).
class primal_dual_algorithm : public peer_algorithm {
public:
  /// @param averaging whether the rule uses averaged duals, as ADMM does
  primal_dual_algorithm(std::string name, bool averaging)
    : peer_algorithm(std::move(name)), averaging_(averaging) {}

  peer_traits traits() const final;
  std::vector<state_field> state() const final;
  named_values message(const peer_node& node,
                       const peer_neighbor& to) const final;
  void receive(peer_node& node, peer_neighbor& from,
               named_values message) const final;
  void update(peer_node& node) const final;

  /// A running mean of the duals needs two steps to follow an exchange, so ADMM
  /// defaults to rounds of several steps, and warns of more frequent exchanges.
  std::string scenario_defaults(int64_t nodes) const override;
  std::vector<std::string>
  scenario_warnings(const node_setting& node,
                    const optimizer_setting& optimizer) const override;

protected:
  /// Declares the key `degree`.
  void describe_degree(option_visitor& visitor);

  bool uses_own_degree() const noexcept { return degree_ == "own"; }

  /// The degree from which all nodes derive eta, the weight of their duals; 0
  /// if each uses its own.
  double common_degree(const exchange_plan& communication) const noexcept {
    return uses_own_degree() ? 0 : communication.mean_degree;
  }

  /// Declares how much each node's loss counts, so that planning can warn of a
  /// bias.
  objective_traits dual_objective(bool depends_on_degree) const {
    return {.parameters
            = depends_on_degree ? graph_factor::degree : graph_factor::none};
  }

private:
  /// Returns the edge sign a_ij: +1 or -1, and the opposite at the other end.
  virtual double sign(node_id own, node_id other) const = 0;

  /// Whether messages also carry the parameters, for a proximal term.
  virtual bool sends_weights() const { return false; }

  /// Writes the updated parameters to `step.next` and the outgoing duals to
  /// `step.edges`. All tensors have shape [P].
  virtual void apply_rule(peer_node& node, const dual_step& step) const = 0;

  dual_edge edge_to(const peer_node& node, peer_neighbor& peer) const;

  bool averaging_;
  std::string degree_ = "mean";
};

} // namespace caps
