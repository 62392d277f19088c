// FedBuff (Nguyen et al., AISTATS 2022, algorithm 1): federated learning in
// which the server does not wait for slow clients. A fixed number of clients
// train at any time. After every K uploads, the server steps along
//
//     1 / K sum_i (x_i - y_i) / (1 + tau_i)^staleness_exponent
//
// K is the option `buffer_size`. Client i has trained from the global model
// x_i to y_i. Its staleness tau_i is the number of server steps since x_i
// (section 5). With `max_staleness`, a staler upload is discarded when it
// arrives, as in FLSim and FedScale, and does not count toward K.

#include "actors/protocols/presets/built_in_factories.hpp"

#include "actors/protocols/presets/federated_algorithm.hpp"

#include <ATen/TensorOperators.h>
#include <fmt/format.h>

#include <algorithm>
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
                            .favors_fast_nodes = true};
    if (exponent_ > 0)
      result.non_iid_bias = "clients whose uploads are staler count less; set "
                            "protocol.staleness_exponent = 0";
    if (common_options().max_staleness >= 0)
      result.non_iid_bias
        = "a slow client does not count if its uploads exceed "
          "protocol.max_staleness";
    return result;
  }

  /// The paper's buffer of 10 uploads is stable for up to 19 active clients.
  /// With more, the buffer grows so that uploads become no staler than that.
  std::string scenario_defaults(int64_t clients) const override {
    auto others = servers().rounds->concurrency_of(clients) - 1;
    return fmt::format("protocol.buffer_size = {}",
                       std::max<int64_t>(10, (10 * others + 17) / 18));
  }

  /// An upload is at most about the distance to the minimum, whatever the
  /// curvature. Stability therefore depends on the gain: the number of uploads
  /// by which the server moves while one client trains.
  std::vector<std::string>
  scenario_warnings(const node_setting& node,
                    const optimizer_setting& optimizer) const override {
    auto outer = common_options().outer.dynamics();
    if (!outer || outer->delay > 1 || optimizer.is_outer_from_task)
      return {};
    // While a client trains, each other active client uploads about once, which
    // takes this many rounds.
    auto others = servers().rounds->concurrency_of(node.nodes - 1) - 1;
    auto lag = static_cast<double>(others)
               / static_cast<double>(common_options().buffer_size);
    if (auto limit = common_options().max_staleness; limit >= 0)
      lag = std::min(lag, static_cast<double>(limit));
    auto gain = outer->learning_rate * lag / std::pow(1 + lag, exponent_)
                / (1 - outer->momentum);
    // The limits are empirical, from test_compressor_defaults.py. A client's
    // own momentum carries it beyond the minimum.
    auto gain_max = optimizer.has_high_momentum() ? 0.6 : 1.1;
    if (gain < gain_max)
      return {};
    constexpr double margin = 0.7;
    return {fmt::format(
      "fedbuff may be unstable: the server's steps overshoot with uploads that "
      "are {:.1f} rounds old; set protocol.outer_lr = {:.2g}",
      lag, outer->learning_rate * margin * gain_max / gain)};
  }

  bool data_independent() const override { return true; }
  bool uniform_rounds() const override { return true; }

private:
  double exponent_ = 0.5;
};

} // namespace

std::unique_ptr<protocol_factory> fedbuff() {
  return std::make_unique<fedbuff_algorithm>();
}

} // namespace caps
