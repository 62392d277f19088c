// Federated averaging (McMahan et al., AISTATS 2017, algorithm 1) with a
// server optimizer (FedOpt: Reddi et al., ICLR 2021, algorithm 1). The sampled
// clients train from the global model x and end at y_i. With weights p_i that
// sum to 1 over the round's uploads, the server optimizer takes one step with
// the pseudo-gradient
//
//     sum_i p_i (x - y_i)
//
// SGD with learning rate 1 gives FedAvg, momentum gives FedAvgM (Hsu et al.
// 2019), and Adam without bias correction gives FedAdam.

#include "actors/protocols/presets/built_in_factories.hpp"

#include "actors/protocols/presets/federated_algorithm.hpp"

namespace caps {

namespace {

/// The defaults of `federated_algorithm` are FedAvg: broadcast the model,
/// upload its change, and step along the mean change.
class fedavg_algorithm final : public federated_algorithm {
public:
  fedavg_algorithm() : federated_algorithm("fedavg") {}

  /// An empty correction declares plain optimizer steps. Unlike no correction,
  /// it lets a Python task take a round's steps without returning in between.
  std::optional<step_correction>
  correction(const federated_client&) const override {
    return step_correction{};
  }

  std::optional<objective_traits>
  objective(const node_setting&) const override {
    return averaging_objective();
  }

  bool data_independent() const override { return true; }
  bool uniform_rounds() const override { return true; }
};

} // namespace

std::unique_ptr<protocol_factory> fedavg() {
  return std::make_unique<fedavg_algorithm>();
}

} // namespace caps
