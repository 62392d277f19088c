// D^2 (Tang et al. 2018): D-SGD with a correction from the previous step that
// removes the bias caused by non-IID data. Requires a symmetric mixing matrix
// with all eigenvalues above -1/3 (`topology.lazy` ensures this bound) and an
// exchange on every edge in every step.
//
// Cost per node and step: one parameter vector per neighbor.
//
// Exact diffusion (Yuan, Ying, Zhao and Sayed, "Exact diffusion for
// distributed optimization and learning", IEEE Transactions on Signal
// Processing 2019):
//
//     psi = w - mu g(w)              adapt
//     phi = psi + w - previous psi   correct
//     w = sum_j abar_ij phi_j        combine, with abar = (I + A)/2
//
// Here w is the parameters, mu the learning rate, and A the mixing matrix.
// This is D^2 with lazy mixing weights, so it works on any undirected graph.
// The cost is that of D^2.

#include "actors/protocols/presets/built_in_factories.hpp"

#include "actors/protocols/presets/peer_algorithm.hpp"
#include "models/rules/averaging.hpp"
#include "models/rules/d_squared.hpp"

#include <ATen/ops/empty_like.h>

namespace caps {

namespace {

class d_squared_algorithm final : public peer_algorithm {
public:
  /// @param laziness the algorithm mixes with laziness I + (1 - laziness) W
  d_squared_algorithm(std::string name, double laziness)
    : peer_algorithm(std::move(name)), laziness_(laziness) {}

  /// The correction is the parameters minus the previous local update. The
  /// corrections of all nodes must sum to zero.
  peer_traits traits() const override {
    auto result = zero_sum_traits("previous_update");
    result.zero_sum_sign = -1;
    return result;
  }

  /// The correction is valid only for one graph. It restarts when the
  /// membership changes, so the next step is uncorrected, like the first.
  std::vector<state_field> state() const override {
    return {{.name = "previous_update",
             .start = initial::weights,
             .reset_on_view_change = true}};
  }

  /// Computes the half step that is then averaged.
  void local_step(peer_node& node) const override {
    auto previous = node.state().buffer("previous_update").writable();
    // Adapt: take an ordinary optimizer step into a temporary.
    auto local = at::empty_like(node.weights());
    node.optimizer().step(node.weights(), node.gradient(), local);
    // Correct: add the parameters minus the previous adapted ones. The part of
    // the gradient that is specific to this node's data then cancels between
    // consecutive steps.
    node.weights_buffer().renew([&](const at::Tensor& half) {
      caps::d_squared(node.weights(), local, previous, half);
    });
  }

  named_values message(const peer_node& node,
                       const peer_neighbor&) const override {
    return {{"weights", node.weights()}};
  }

  void update(peer_node& node) const override {
    // Combine: average the corrected parameters. Record what crosses each edge,
    // so that `flow_repair` can restore the zero sum after a lost message.
    std::vector<double> weights;
    for (const auto& peer : node.neighbors()) {
      weights.push_back(peer.weight * (1 - laziness_));
      node.record_flow(peer, "weights", node.weights(), weights.back());
    }
    node.weights_buffer().renew([&](const at::Tensor& next) {
      average(node.weights(), laziness_ + (1 - laziness_) * node.self_weight(),
              node.received("weights"), weights, next);
    });
  }

  /// D^2 needs all eigenvalues of W above -1/3. Those of (I + W)/2 are not
  /// negative, on any graph.
  std::string scenario_defaults(int64_t) const override {
    return laziness_ == 0 ? "topology.lazy = true" : "";
  }

  void validate(const node_setting& node) const override {
    // All nodes share the mixing matrix, so check it once.
    if (node.id != 0 || node.mixing == nullptr)
      return;
    if (laziness_ == 0) {
      check_d_squared(*node.mixing);
    } else {
      check_doubly_stochastic(*node.mixing);
      check_symmetric(*node.mixing);
    }
  }

  std::optional<objective_traits>
  objective(const node_setting&) const override {
    return objective_traits{.parameters = graph_factor::mixing};
  }

  bool data_independent() const override { return true; }
  bool uniform_rounds() const override { return true; }

private:
  double laziness_;
};

} // namespace

std::unique_ptr<protocol_factory> d_squared() {
  return std::make_unique<d_squared_algorithm>("d_squared", /*laziness=*/0);
}

std::unique_ptr<protocol_factory> exact_diffusion() {
  return std::make_unique<d_squared_algorithm>("exact_diffusion",
                                               /*laziness=*/0.5);
}

} // namespace caps
