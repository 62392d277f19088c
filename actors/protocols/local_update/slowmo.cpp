#include "actors/protocols/local_update/slowmo.hpp"

#include "actors/protocols/presets/local_rounds.hpp"
#include "models/optim/sgd.hpp"

namespace caps {

namespace {

class slowmo_options final : public outer_options {
public:
  void describe(option_visitor& visitor) override {
    visitor.real(
      "slow_lr", slow_.learning_rate, positive(),
      "slow learning rate alpha, relative to the inner learning rate");
    visitor.real("slow_momentum", slow_.momentum, between_open(0, 1),
                 "slow momentum beta; 0 with slow_lr = 1 equals local_sgd");
  }

  std::unique_ptr<optimizer> make(std::shared_ptr<const parameter_layout>,
                                  at::TensorOptions) const override {
    return std::make_unique<sgd>(slow_);
  }

  bool follows_inner_rate() const override { return true; }

private:
  sgd_options slow_{.learning_rate = 1, .momentum = 0.7};
};

} // namespace

std::unique_ptr<protocol_factory> slowmo() {
  return local_rounds("slowmo", std::make_unique<slowmo_options>());
}

} // namespace caps
