// SCAFFOLD (Karimireddy et al., ICML 2020, algorithm 1 with option II):
// `fedavg` with a correction for the drift of clients toward their own data.
// The control variate c_i estimates the update direction of client i, and c
// the mean direction of all clients. A client takes K local steps from the
// global model x:
//
//     local step:  y = y - lr (g_i(y) + c - c_i)
//     client:      c_i' = c_i - c + (x - y) / (K lr)
//     server:      x = x - outer_lr mean(x - y)
//                  c = c + sum_i p_i (c_i' - c_i)
//
// K follows from the option `local_steps` or `local_epochs`. p_i is the
// client's share of all samples, or 1 / N as in the paper with
// `weighting = "uniform"`. The correction bypasses the client's optimizer, as
// in NIID-Bench (Li et al. 2022), so c_i estimates that optimizer's direction,
// including momentum. The state "control" is c_i at client i, and c at the
// server.

#include "actors/protocols/presets/built_in_factories.hpp"

#include "actors/protocols/presets/federated_algorithm.hpp"

#include <ATen/TensorOperators.h>

namespace caps {

namespace {

class scaffold_algorithm final : public federated_algorithm {
public:
  scaffold_algorithm() : federated_algorithm("scaffold") {}

  /// c must remain the weighted sum of all c_i, so uploads must be exact.
  federated_traits traits() const override {
    return {.broadcast_vectors = 2, .upload_vectors = 2, .compressible = false};
  }

  /// A client may lose its c_i in a membership change. Resetting all control
  /// variates then keeps c equal to their weighted sum.
  std::vector<state_field> server_state() const override {
    return {{.name = "control", .reset_on_view_change = true}};
  }

  std::vector<state_field> client_state() const override {
    return server_state();
  }

  named_values broadcast(const federated_server& server) const override {
    return {{"weights", server.weights()},
            {"control", server.state()["control"]}};
  }

  std::optional<step_correction>
  correction(const federated_client& client) const override {
    // Replace this client's own direction by the mean direction in each step.
    return step_correction{.drift = client.received()["control"]
                                    - client.state()["control"]};
  }

  named_values upload(federated_client& client) const override {
    // Option II: derive the new c_i from the distance traveled, which needs no
    // extra pass over the data.
    auto delta = client.received()["weights"] - client.weights();
    auto steps = static_cast<double>(client.steps());
    auto change
      = delta / (steps * client.learning_rate()) - client.received()["control"];
    client.state().set("control", client.state()["control"] + change);
    return {{"delta", delta}, {"control_change", change}};
  }

  void aggregate(federated_server& server) const override {
    server.optimizer_step(server.mean("delta"));
    // c averages over all clients, but only the sampled ones have changed. So
    // scale their mean change by their share of the total weight.
    double share = 0;
    for (const auto& uploaded : server.uploads())
      share += uploaded.weight;
    server.state().set("control", server.state()["control"]
                                    + share * server.mean("control_change"));
  }

  void validate(const node_setting& node) const override {
    if (!common_options().aggregation.is_mean())
      throw input_error(
        "scaffold needs the exact mean of its control variates; "
        "remove protocol.aggregation");
    if (node.learning_rate <= 0)
      throw input_error("scaffold divides by the learning rate, which must be "
                        "above 0 in every round");
  }

  std::optional<objective_traits>
  objective(const node_setting&) const override {
    auto result = averaging_objective();
    result.counts_local_steps = false; // the control variates cancel them
    return result;
  }

  bool data_independent() const override { return true; }
  bool uniform_rounds() const override { return true; }
};

} // namespace

std::unique_ptr<protocol_factory> scaffold() {
  return std::make_unique<scaffold_algorithm>();
}

} // namespace caps
