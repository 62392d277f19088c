// FedProx (Li et al., MLSys 2020, algorithm 2): `fedavg` whose clients
// minimize
//
//     F_i(w) + mu / 2 |w - x|^2
//
// where F_i is the client's loss, x is the global model of the round, and mu
// is the option `mu`. The second term limits how far clients with different
// data drift apart.

#include "actors/protocols/presets/built_in_factories.hpp"

#include "actors/protocols/presets/federated_algorithm.hpp"

namespace caps {

namespace {

class fedprox_algorithm final : public federated_algorithm {
public:
  fedprox_algorithm() : federated_algorithm("fedprox") {}

  void options(option_visitor& visitor) override {
    visitor.real("mu", mu_, between(0, 1e30),
                 "strength of the pull toward the round's global model x: each "
                 "local step adds mu (w - x) to the gradient at the client's "
                 "parameters w; 0 gives fedavg");
  }

  /// The penalty modifies gradients, which rules out a task with its own
  /// training step.
  bool needs_gradients() const override { return mu_ > 0; }

  std::optional<step_correction>
  correction(const federated_client& client) const override {
    if (mu_ == 0)
      return step_correction{};
    return step_correction{.center = client.received()["weights"], .mu = mu_};
  }

  std::optional<objective_traits>
  objective(const node_setting&) const override {
    return averaging_objective();
  }

  bool data_independent() const override { return true; }
  bool uniform_rounds() const override { return true; }

private:
  double mu_ = 0.01;
};

} // namespace

std::unique_ptr<protocol_factory> fedprox() {
  return std::make_unique<fedprox_algorithm>();
}

} // namespace caps
