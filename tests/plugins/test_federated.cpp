// A protocol for the tests of the federated plugin interface.

#include "runtime/scenario/plugin/plugin.hpp"

namespace {

using namespace caps;

/// FedAvg whose clients upload their model and a scalar, and whose server does
/// without an optimizer. Makes the mistake that its option names.
class model_averaging final : public federated_algorithm {
public:
  model_averaging() : federated_algorithm("model_averaging") {}

  void options(option_visitor& visitor) override {
    visitor.text("mistake", mistake_, "the mistake to make");
  }

  std::vector<state_field> client_state() const override {
    return {{.name = "rounds",
             .start = initial::scalar,
             .per_neighbor = mistake_ == "per_neighbor"}};
  }

  named_values broadcast(const federated_server& server) const override {
    return {{mistake_ == "no_weights" ? "model" : "weights", server.weights()}};
  }

  void local_step(federated_client& client) const override {
    if (mistake_ == "in_place")
      client.received()["weights"].mul_(2);
    if (mistake_ != "no_optimizer")
      client.optimizer_step(client.gradient());
  }

  named_values upload(federated_client& client) const override {
    auto rounds = client.state().scalar("rounds") + 1;
    client.state().set("rounds", rounds);
    auto is_short = mistake_ == "upload_shape" && client.round() == 1;
    return {{"model", client.weights().slice(0, is_short ? 1 : 0)},
            {mistake_ == "header" ? "@steps" : "rounds", rounds}};
  }

  void aggregate(federated_server& server) const override {
    auto rounds = server.mean("rounds").item<double>();
    if (std::llround(rounds) != server.round() + 1)
      throw error("a client has missed a round");
    server.set_weights(
      server.mean(mistake_ == "unknown_field" ? "delta" : "model"));
  }

private:
  std::string mistake_;
};

} // namespace

CAPS_PROTOCOL(model_averaging, "FedAvg that uploads models")
