// DiLoCo (Douillard et al., "DiLoCo: distributed low-communication training of
// language models", 2023). Nodes take local steps, and an outer optimizer
// applies the mean change of their parameters. `local_rounds` implements that;
// this file supplies the outer optimizer and the paper's defaults.

#include "actors/protocols/local_update/diloco.hpp"

#include "actors/protocols/presets/local_rounds.hpp"
#include "models/optim/outer_optimizer.hpp"

#include <utility>

namespace caps {

namespace {

class diloco_options final : public outer_options {
public:
  void describe(option_visitor& visitor) override { outer_.describe(visitor); }

  void check() const override { outer_.check(); }

  std::unique_ptr<optimizer>
  make(std::shared_ptr<const parameter_layout> layout,
       at::TensorOptions tensor_options) const override {
    return outer_.make(std::move(layout), tensor_options);
  }

private:
  outer_optimizer_choice outer_{
    {.learning_rate = 0.7, .momentum = 0.9, .nesterov = true}};
};

} // namespace

std::unique_ptr<protocol_factory> diloco() {
  return local_rounds("diloco", std::make_unique<diloco_options>());
}

} // namespace caps
