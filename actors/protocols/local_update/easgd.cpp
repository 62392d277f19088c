#include "actors/protocols/local_update/easgd.hpp"

#include "actors/protocols/local_update/local_rounds.hpp"
#include "actors/protocols/local_update/local_worker.hpp"
#include "actors/protocols/server/parameter_server.hpp"
#include "models/kernels/linear_sum.hpp"
#include "models/optim/sgd.hpp"
#include "models/rules/elastic.hpp"
#include "models/tensor/state_values.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace caps {

namespace {

struct easgd_options {
  parameter_server_options serving{.servers = 1,
                                   .min_workers = 1,
                                   .supports_compression = false,
                                   .asynchronous = true,
                                   .workers_update = true};
  int64_t local_steps = 10;
  /// beta, alpha times the number of workers.
  double moving_rate = 0.9;

  /// @param nodes total number of workers and servers
  double alpha(node_id nodes) const {
    return moving_rate / static_cast<double>(nodes - serving.servers);
  }
};

/// Scales the center's step toward `worker`. At most 1, so that the center
/// cannot overshoot at any valid moving rate.
double center_scale(const std::vector<int64_t>& weights, node_id worker) {
  return static_cast<double>(weights[static_cast<size_t>(worker)])
         / static_cast<double>(std::ranges::max(weights));
}

class easgd_worker final : public local_worker {
public:
  easgd_worker(node_context& node, const easgd_options& options)
    : local_worker(node, options.serving, options.local_steps),
      alpha_(options.alpha(node.nodes())),
      weighting_(options.serving.weighting) {}

  bool visit_state(state_visitor& visitor) override {
    local_worker::visit_state(visitor);
    visit_value(visitor, "own", own_);
    visit_value(visitor, "gradient", gradient_);
    return true;
  }

private:
  void end_round() override {
    auto& all = context().parameters();
    own_ = all.weights().read();
    gradient_ = all.gradient().read();
    all.gradient().adopt(own_);
  }

  /// Applies the worker's elastic update. After the initial pull, the worker
  /// simply starts from the center.
  void on_weights_pulled() override {
    if (!own_.defined())
      return;
    auto& all = context().parameters();
    // The center has closed scale * alpha of the gap. This rate still moves the
    // worker by alpha of the original gap.
    auto scale = center_scale(aggregation_weights(context(), weighting_),
                              context().id());
    auto rate = alpha_ / (1 + alpha_ * (1 - scale));
    all.weights().renew([&](const at::Tensor& next) {
      elastic_pull(own_, all.weights().read(), rate, next);
      context().optimizer().step(next, gradient_, next);
    });
    own_.reset();
    gradient_.reset();
  }

  double alpha_;
  std::string weighting_;
  /// Parameters and gradient saved during an exchange; otherwise undefined.
  at::Tensor own_;
  at::Tensor gradient_;
};

class easgd_server final : public parameter_server {
public:
  easgd_server(node_context& node, const easgd_options& options)
    : parameter_server(node, options.serving),
      local_steps_(options.local_steps),
      pull_(sgd_options{.learning_rate = options.alpha(node.nodes())}) {}

private:
  void on_gradient_from(client& from, const gradient& x,
                        at::Tensor values) override {
    auto& gap = context().parameters().gradient();
    gap.renew([&](const at::Tensor& next) {
      difference(context().parameters().weights().read(), values, next);
    });
    auto scale = center_scale(client_aggregation_weights(), from.from.id());
    // Cap the count: a restarted server does not know the previous step.
    if (!update(gap.read(), scale, std::min(from.steps, local_steps_)))
      return;
    from.done = x.stamp.step + 1 >= steps_per_worker();
    send_parameters(from);
    finish_if_workers_done();
  }

  void on_worker_lost(client&) override { finish_if_workers_done(); }

  caps::optimizer& server_optimizer() override { return pull_; }

  int64_t local_steps_;
  /// Stateless, so snapshots omit it.
  sgd pull_;
};

class easgd_factory final : public protocol_factory {
public:
  void describe(option_visitor& visitor) override {
    describe_local_steps(visitor, options_.local_steps);
    visitor.real("moving_rate", options_.moving_rate, positive(),
                 "moving rate beta; each exchange moves the worker and the "
                 "center by alpha = beta / workers of their difference");
    options_.serving.describe(visitor);
  }

  server_requirements servers() const override {
    return options_.serving.demand();
  }

  bool needs_whole_tensors() const override {
    return options_.serving.needs_whole_tensors();
  }

  int64_t local_steps() const override { return options_.local_steps; }

  used_settings uses(const exchange_plan&) const override {
    return used_with_servers();
  }

  std::unique_ptr<protocol> make(node_context& node) const override {
    if (node.role() == node_role::parameter_server)
      return std::make_unique<easgd_server>(node, options_);
    return std::make_unique<easgd_worker>(node, options_);
  }

  void check(const node_setting& node) const override {
    caps::check(options_.serving, node, "easgd");
    if (node.role != node_role::parameter_server)
      return;
    auto workers = static_cast<double>(node.in_neighbors.size());
    if (options_.moving_rate >= workers)
      throw input_error(
        fmt::format("easgd: moving_rate is {}, but must be below "
                    "the number of workers, {}",
                    options_.moving_rate, workers));
  }

  round_cost cost(const node_setting& node) const override {
    auto result = parameter_server_cost(options_.serving, node);
    result.steps = options_.local_steps;
    return result;
  }

  memory_cost memory(const node_setting& node) const override {
    return parameter_server_memory(options_.serving, node);
  }

private:
  easgd_options options_;
};

} // namespace

std::unique_ptr<protocol_factory> easgd() {
  return std::make_unique<easgd_factory>();
}

} // namespace caps
