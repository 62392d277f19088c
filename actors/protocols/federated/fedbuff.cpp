// FedBuff (Nguyen et al., AISTATS 2022, algorithm 1): federated learning in
// which the server does not wait for slow clients. It steps after every
// `buffer_size` uploads.

#include "actors/protocols/federated/fedbuff.hpp"

#include "actors/protocols/presets/federated_algorithm.hpp"

#include <ATen/TensorOperators.h>

#include <cmath>

namespace caps {

namespace {

class fedbuff_algorithm final : public federated_algorithm {
public:
  fedbuff_algorithm() : federated_algorithm("fedbuff") {
    defaults().weighting = "uniform";
  }

  void options(option_visitor& visitor) override {
    visitor.real("staleness_exponent", exponent_, non_negative(),
                 "reduces the influence of outdated uploads: an upload that "
                 "was trained from a model tau rounds old is divided by (1 + "
                 "tau) to this power; 0 disables the scaling");
  }

  federated_traits traits() const override { return {.asynchronous = true}; }

  void aggregate(federated_server& server) const override {
    // An upload that was trained from an old model fits the current one less
    // well, so scale it down before averaging.
    std::vector<at::Tensor> scaled;
    for (const auto& uploaded : server.uploads())
      scaled.push_back(
        uploaded.message["delta"]
        / std::pow(1 + static_cast<double>(uploaded.staleness), exponent_));
    server.optimizer_step(server.mean(scaled));
  }

  /// An empty correction declares that clients take plain optimizer steps,
  /// which a Python executor can then run without calling the protocol.
  std::optional<step_correction>
  correction(const federated_client&) const override {
    return step_correction{};
  }

  /// Declares how much each client's loss counts, so that planning can warn of
  /// a bias.
  std::optional<objective_traits>
  objective(const node_setting&) const override {
    objective_traits result{.weighting = common_options().weighting,
                            .favors_fast_nodes = true,
                            .outer = common_options().outer.dynamics(),
                            .staleness_exponent = exponent_};
    if (exponent_ > 0)
      result.non_iid_bias = "clients whose uploads are staler count less; set "
                            "protocol.staleness_exponent = 0";
    return result;
  }

  /// Message sizes and order do not depend on gradients or losses, so
  /// `target.timing_only` need not warn.
  bool data_independent() const override { return true; }

private:
  double exponent_ = 0.5;
};

} // namespace

std::unique_ptr<protocol_factory> fedbuff() {
  return std::make_unique<fedbuff_algorithm>();
}

} // namespace caps
