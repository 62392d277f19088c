// SlowMo on top of local SGD (Wang et al., "SlowMo: improving
// communication-efficient distributed SGD with slow momentum", ICLR 2020).
// After tau local steps, nodes average their parameters to xbar. With x and
// gamma the parameters and learning rate at the start of the round:
//
//     u = beta u + (x - xbar) / gamma
//     x = x - alpha gamma u
//
// Tau, alpha and beta are the options `local_steps`, `slow_lr` and
// `slow_momentum`, and u is the momentum buffer.
//
// This is an outer SGD step with momentum beta and learning rate alpha gamma,
// which makes the momentum independent of the learning rate schedule. Inner
// optimizer state persists across rounds (the paper's "maintain" strategy).
// `local_rounds` implements the rounds.
//
// Cost per node and tau steps: one parameter vector per neighbor.

#include "actors/protocols/presets/built_in_factories.hpp"

#include "actors/protocols/presets/local_rounds.hpp"
#include "models/optim/outer_optimizer.hpp"
#include "models/optim/sgd.hpp"

namespace caps {

namespace {

class slowmo_options final : public outer_options {
public:
  void describe(option_visitor& visitor) override {
    visitor.real("slow_lr", slow_.learning_rate, positive(),
                 "learning rate alpha of the outer step after each round, as a "
                 "multiple of the inner learning rate");
    visitor.real("slow_momentum", slow_.momentum, between_open(0, 1),
                 "momentum beta of the outer step after each round; 0 with "
                 "slow_lr = 1 gives local_sgd");
    visitor.declare_part(outer_optimizer_part{
      {"slow_lr", "slow_momentum"}, std::make_shared<sgd_factory>(slow_)});
  }

  std::unique_ptr<optimizer> make(std::shared_ptr<const parameter_layout>,
                                  at::TensorOptions) const override {
    return std::make_unique<sgd>(slow_);
  }

  /// The mean change is divided by the local learning rate, and the outer rate
  /// is multiplied by it. The momentum is then independent of the schedule.
  bool follows_inner_rate() const override { return true; }

private:
  sgd_options slow_{.learning_rate = 1, .momentum = 0.7};
};

} // namespace

std::unique_ptr<protocol_factory> slowmo() {
  return local_rounds("slowmo", std::make_unique<slowmo_options>());
}

} // namespace caps
