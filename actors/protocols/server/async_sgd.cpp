// Asynchronous SGD with parameter servers. A server applies each gradient on
// arrival and replies with the latest parameters. A gradient's staleness is
// the number of updates since the version it was computed on. Three options
// mitigate staleness:
//
// - `max_staleness` blocks a worker that is more than this many steps ahead of
//   the slowest (stale synchronous parallel: Ho et al., NIPS 2013);
// - `staleness_rate = "inverse"` divides the learning rate by the staleness
//   (Zhang et al., "Staleness-aware async-SGD", IJCAI 2016);
// - `compensation` corrects the gradient to first order, using a copy of the
//   parameters it was computed on (DC-ASGD: Zheng et al., ICML 2017).
//
// A worker's lead is the number of steps that it is ahead of the slowest one.
//
// Cost per worker and step: one gradient sent and one parameter vector
// received.

#include "actors/protocols/presets/built_in_factories.hpp"

#include "actors/protocols/groups/servers/worker_group.hpp"
#include "actors/protocols/presets/gradient_worker.hpp"
#include "actors/protocols/presets/role_protocol.hpp"
#include "models/rules/delay_compensation.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <limits>
#include <map>

namespace caps {

namespace {

/// Counts how often each value of a metric has occurred, for each worker.
struct worker_histograms {
  std::map<node_id, std::map<int64_t, int64_t>> counts;

  void add_to(std::vector<metric_value>& metrics, const char* name) const {
    for (const auto& [worker, histogram] : counts)
      for (auto [value, count] : histogram)
        metrics.push_back(
          {name, std::to_string(worker), value, static_cast<double>(count)});
  }

  void visit_state(state_visitor& visitor) {
    visit_map(visitor, "workers", counts, [&](auto& histogram) {
      visit_value(visitor, "counts", histogram);
    });
  }
};

/// Rounds a lead down to two significant digits. A fast worker's lead grows
/// throughout the run, and would otherwise add a bin with each step.
int64_t bin_of_lead(int64_t steps) {
  return steps < 100 ? std::max<int64_t>(0, steps)
                     : 10 * bin_of_lead(steps / 10);
}

struct async_sgd_protocol : parameter_server_protocol {
  async_sgd_protocol()
    : parameter_server_protocol("async_sgd",
                                {.min_workers = 1, .asynchronous = true}) {}

  void describe(option_visitor& visitor) override {
    serving.describe(visitor);
    visitor.real("max_staleness", max_staleness,
                 {.min = 0, .max = std::numeric_limits<double>::infinity()},
                 "maximum number of steps that a worker may be ahead of the "
                 "slowest worker before the server makes it wait (stale "
                 "synchronous parallel); inf never waits");
    visitor.choice("staleness_rate", staleness_rate, {"constant", "inverse"},
                   "learning rate for a gradient that was computed on outdated "
                   "parameters: unchanged (constant), or divided by the number "
                   "of server updates since those parameters (inverse)");
    visitor.real("compensation", compensation, non_negative(),
                 "strength lambda of DC-ASGD, which corrects a gradient g from "
                 "the outdated parameters w_old for the current ones w, as g + "
                 "lambda g^2 (w - w_old); 0 disables it");
    if (max_staleness == 0)
      visitor.mark_ineffective("shared_steps", "max_staleness is 0");
  }

  void validate(const node_setting&) const override {
    if (std::isfinite(max_staleness)
        && max_staleness != std::floor(max_staleness))
      throw input_error(fmt::format(
        "async_sgd: max_staleness must be an integer or inf, but is {}",
        to_text(max_staleness)));
  }

  bool elastic_membership() const override { return true; }

  timing_traits timing() const override {
    // The bound may hold the workers back only after many steps, so the time of
    // a long run cannot be extrapolated from its start.
    auto is_bounded = std::isfinite(max_staleness);
    return {.unsteady_key = is_bounded ? "protocol.max_staleness" : ""};
  }

  std::optional<objective_traits>
  objective(const node_setting&) const override {
    auto is_inverse = staleness_rate == "inverse";
    // A bound on the staleness makes all workers push equally often.
    return objective_traits{.weighting = serving.weighting,
                            .favors_fast_nodes
                            = std::isinf(max_staleness) || is_inverse};
  }

  std::vector<std::string>
  scenario_warnings(const node_setting& node,
                    const optimizer_setting& optimizer) const override {
    if (staleness_rate == "inverse") // this damps the oscillation
      return {};
    return stale_momentum_warnings(name(), node.nodes - serving.servers - 1,
                                   optimizer);
  }

  bool data_independent() const override { return true; }
  bool uniform_rounds() const override { return true; }

  /// Steps a worker may be ahead of the slowest; infinite for no bound.
  double max_staleness = std::numeric_limits<double>::infinity();
  std::string staleness_rate = "constant";
  /// The strength of the delay compensation: lambda in `compensate_delay`.
  double compensation = 0;
};

/// Applies each gradient on arrival. The workers are `gradient_worker`s.
class async_server final : public role {
public:
  async_server(node_context& node, const async_sgd_protocol& method)
    : role(node, method.name()), method_(method),
      workers_(*this, method.group_options(), &async_server::apply,
               &async_server::release) {
    declare<&async_server::apply, &async_server::release>();
    declared_state().add("staleness", staleness_);
    declared_state().add("steps_ahead", steps_ahead_);
    if (method_.compensation > 0)
      workers_.keep_parameters();
  }

  void add_metrics(std::vector<metric_value>& metrics) override {
    staleness_.add_to(metrics, "staleness");
    steps_ahead_.add_to(metrics, "steps_ahead");
  }

private:
  void apply(const incoming<worker_push>& push) {
    // The server's step counts its updates, and the push names the version of
    // the parameters that the worker used.
    auto staleness = step() - static_cast<int64_t>(push.version);
    ++staleness_.counts[push.from][staleness];
    ++steps_ahead_.counts[push.from][bin_of_lead(push.step - slowest())];
    // Apply the gradient without waiting for others. If it came from the
    // slowest worker, the staleness bound may now let faster ones continue.
    auto slows_down = method_.staleness_rate == "inverse" && staleness > 1;
    if (workers_.update(
          node().optimizer(), workers_.weighted(push.from, compensated(push)),
          /*steps=*/1, slows_down ? 1 / static_cast<double>(staleness) : 1))
      release();
  }

  /// Returns the pushed gradient, extrapolated from the parameters that the
  /// worker pulled to the current ones (DC-ASGD).
  at::Tensor compensated(const incoming<worker_push>& push) {
    const auto& pulled = workers_[push.from].parameters;
    if (method_.compensation == 0 || !pulled.defined())
      return push->gradient;
    auto& corrected = node().parameters().gradient();
    corrected.renew([&](const at::Tensor& next) {
      compensate_delay(push->gradient, weights(), pulled, method_.compensation,
                       next);
    });
    return corrected.read();
  }

  /// Returns the number of steps completed by the slowest active worker.
  int64_t slowest() const {
    auto result = workers_.steps_per_worker();
    for (const auto& worker : workers_.members())
      if (worker.is_active())
        result = std::min(result, worker.next_step());
    return result;
  }

  /// Answers the waiting workers that are within the staleness bound.
  void release() {
    auto limit = static_cast<double>(slowest()) + method_.max_staleness;
    for (const auto& worker : workers_.members())
      if (worker.request
          && (worker.is_done || static_cast<double>(worker.steps) <= limit))
        workers_.reply(worker.id);
  }

  const async_sgd_protocol& method_;
  worker_group workers_;
  worker_histograms staleness_;
  worker_histograms steps_ahead_;
};

} // namespace

std::unique_ptr<protocol_factory> async_sgd() {
  return make_protocol<async_sgd_protocol, gradient_worker, async_server>();
}

} // namespace caps
