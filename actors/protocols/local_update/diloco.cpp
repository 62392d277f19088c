// DiLoCo (Douillard et al., "DiLoCo: distributed low-communication training of
// language models", 2023). Each node takes H steps with an inner optimizer
// whose state stays local. Its pseudo-gradient is the parameters at the start
// of this round minus the trained ones. An outer optimizer, on the servers or
// on every peer, then applies the mean pseudo-gradient. The paper uses AdamW
// as the inner optimizer, and SGD with Nesterov momentum 0.9 and learning rate
// 0.7 as the outer one. `local_rounds` implements the rounds; this file
// supplies the outer optimizer and the paper's defaults.
//
// Without servers, each node averages with its neighbors and takes the outer
// step from its own round-start parameters. On a complete graph with shared
// initial weights, all nodes stay identical, as in the paper. A late joiner
// receives the round-start parameters and the outer optimizer state.
//
// Cost per node and H steps: one parameter vector per neighbor; with servers,
// one pseudo-gradient sent and one parameter vector received.

#include "actors/protocols/presets/built_in_factories.hpp"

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
