// Ringmaster ASGD (Maranjyan, Tyurin and Richtárik, ICML 2025), the variant
// without calculation stops. It is asynchronous SGD in which the server
// discards a gradient whose delay, the number of updates since the version it
// was computed on, is at least R (the option `delay_threshold`). Either way
// the worker continues from the latest parameters. R = 1 is plain SGD, and a
// large R is `async_sgd`.
//
// The method assumes that all workers sample from the same distribution: a
// slow worker's data may never be used. Workers share one step budget by
// default, which counts applied gradients.
//
// Cost per gradient, discarded or not: one gradient sent and one parameter
// vector received.

#include "actors/protocols/presets/built_in_factories.hpp"

#include "actors/protocols/groups/servers/worker_group.hpp"
#include "actors/protocols/presets/gradient_worker.hpp"
#include "actors/protocols/presets/role_protocol.hpp"

#include <algorithm>

namespace caps {

namespace {

struct ringmaster_protocol : parameter_server_protocol {
  ringmaster_protocol()
    : parameter_server_protocol(
        "ringmaster_asgd",
        {.min_workers = 1, .asynchronous = true, .shared_steps = true}) {}

  void options(option_visitor& visitor) override {
    visitor.integer("delay_threshold", threshold, at_least(1),
                    "threshold R, in server updates: the server discards a "
                    "gradient as too stale if it has made at least R updates "
                    "since the worker received its parameters");
  }

  std::optional<objective_traits>
  objective(const node_setting& node) const override {
    objective_traits result{.weighting = serving.weighting,
                            .favors_fast_nodes = true};
    int64_t workers = node.nodes - serving.servers;
    if (workers > threshold)
      result.non_iid_bias
        = "the server may always discard the same workers; set "
          "protocol.delay_threshold to at least their number";
    return result;
  }

  std::vector<std::string>
  scenario_warnings(const node_setting& node,
                    const optimizer_setting& optimizer) const override {
    auto staleness = std::min(node.nodes - serving.servers, threshold) - 1;
    return stale_momentum_warnings(name(), staleness, optimizer);
  }

  bool elastic_membership() const override { return true; }
  bool data_independent() const override { return true; }
  bool uniform_rounds() const override { return true; }

  int64_t threshold = 8;
};

class ringmaster_server final : public role {
public:
  ringmaster_server(node_context& node, const ringmaster_protocol& method)
    : role(node, method.name()), threshold_(method.threshold),
      workers_(*this, method.group_options(), &ringmaster_server::apply) {
    declare<&ringmaster_server::apply>();
    state("discarded", discarded_);
  }

  void add_metrics(std::vector<metric_value>& metrics) override {
    for (auto [worker, count] : discarded_)
      metrics.push_back({"discarded_gradients", std::to_string(worker), 0,
                         static_cast<double>(count)});
  }

private:
  void apply(const incoming<worker_push>& push) {
    // Discarding old gradients bounds the staleness without blocking any
    // worker.
    auto delay = step() - static_cast<int64_t>(push.version);
    if (delay < threshold_) {
      workers_.update(node().optimizer(),
                      workers_.weighted(push.from, push->gradient));
    } else {
      ++discarded_[push.from];
      node().count_contribution({push.from, contribution::kind::late, 1});
    }
    // In both cases, the worker continues from the latest parameters.
    workers_.reply(push.from);
  }

  int64_t threshold_;
  worker_group workers_;
  /// Counts by worker.
  std::map<int64_t, int64_t> discarded_;
};

} // namespace

std::unique_ptr<protocol_factory> ringmaster_asgd() {
  return make_protocol<ringmaster_protocol, gradient_worker,
                       ringmaster_server>();
}

} // namespace caps
