#include "actors/protocols/federated/fedprox.hpp"

#include "actors/protocols/presets/federated_algorithm.hpp"

#include <ATen/TensorOperators.h>

namespace caps {

namespace {

class fedprox_algorithm final : public federated_algorithm {
public:
  fedprox_algorithm() : federated_algorithm("fedprox") {}

  void options(option_visitor& visitor) override {
    visitor.real("mu", mu_, between(0, 1e30),
                 "weight of the proximal term; 0 is fedavg");
  }

  bool needs_gradients() const override { return mu_ > 0; }

  void local_step(federated_client& client) const override {
    auto drift = client.weights() - client.received()["weights"];
    client.optimizer_step(client.gradient().add(drift, mu_));
  }

  bool data_independent() const override { return true; }

private:
  double mu_ = 0.01;
};

} // namespace

std::unique_ptr<protocol_factory> fedprox() {
  return std::make_unique<fedprox_algorithm>();
}

} // namespace caps
