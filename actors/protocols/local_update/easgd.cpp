#include "actors/protocols/local_update/easgd.hpp"

#include "actors/protocols/groups/servers/server_group.hpp"
#include "actors/protocols/groups/servers/worker_group.hpp"
#include "actors/protocols/presets/local_rounds.hpp"
#include "actors/protocols/presets/server_factory.hpp"
#include "models/kernels/linear_sum.hpp"
#include "models/optim/sgd.hpp"
#include "models/rules/elastic.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <vector>

namespace caps {

namespace {

/// Scales the center's step toward `worker`. At most 1, so that the center
/// cannot overshoot at any valid moving rate.
double center_scale(const std::vector<int64_t>& weights, node_id worker) {
  return static_cast<double>(weights[static_cast<size_t>(worker)])
         / static_cast<double>(std::ranges::max(weights));
}

class easgd_worker final : public role {
public:
  easgd_worker(node_context& node, const parameter_server_options& serving,
               int64_t local_steps, double alpha)
    : role(node, "easgd"), local_steps_(local_steps), alpha_(alpha),
      weighting_(serving.weighting),
      rounds_pushes_(!serving.compression.none()
                     && serving.compression.traits().strength
                          == compression_strength::mild),
      servers_(*this, serving, update_kind::other, push_content::parameters) {
    on("train", &easgd_worker::begin_round);
    on("last_step", &easgd_worker::last_step);
    on("push", [this](const event& last) {
      servers_.push(weights(), batches_ += last.batches, "train",
                    "elastic_step");
    });
    state("batches", batches_);
    on("elastic_step", &easgd_worker::elastic_step);
  }

  void start() override { servers_.pull("train"); }

private:
  void begin_round() {
    auto steps = servers_.round_length(local_steps_ - step() % local_steps_);
    steps = std::min(steps, node().steps_total() - step());
    if (steps > 1)
      train(steps - 1, "last_step");
    else
      last_step({});
  }

  /// The last gradient of a round is applied after the exchange.
  void last_step(const event& trained) {
    batches_ = trained.batches;
    gradient("push");
  }

  void elastic_step(const event& center) {
    // The center has closed scale * alpha of the gap. This rate still moves the
    // worker by alpha of the original gap.
    auto scale
      = center_scale(aggregation_weights(node(), weighting_), node().id());
    auto rate = alpha_ / (1 + alpha_ * (1 - scale));
    // The center has moved toward the rounded weights. Pulling on the rounding
    // error too would erase the progress that has not been sent yet.
    auto target = center["parameters"];
    if (rounds_pushes_)
      target = servers_.unsent_parameters().add_(target);
    node().parameters().weights().renew([&](const at::Tensor& next) {
      elastic_pull(weights(), target, rate, next);
    });
    optimizer_step(last_gradient());
  }

  int64_t local_steps_;
  double alpha_;
  std::string weighting_;
  /// Whether the center sees nearly, but not exactly, this worker's weights.
  bool rounds_pushes_;
  server_group servers_;
  /// Of the current round.
  batch_totals batches_;
};

class easgd_server final : public role {
public:
  easgd_server(node_context& node, const parameter_server_options& serving,
               double alpha)
    : role(node, "easgd"), move_(sgd_options{.learning_rate = alpha}),
      workers_(*this, serving, "move_center", {}, push_content::parameters) {
    on("move_center", &easgd_server::move_center);
  }

private:
  void move_center(const event& push) {
    auto& gap = node().parameters().gradient();
    gap.renew([&](const at::Tensor& next) {
      difference(weights(), push["gradient"], next);
    });
    workers_.update(move_, gap.read(), push.values.count("steps"),
                    center_scale(workers_.weights(), push.from));
    workers_.reply(push.from);
  }

  /// Has no state.
  sgd move_;
  worker_group workers_;
};

class easgd_factory final : public server_factory {
public:
  easgd_factory()
    : server_factory(
        {.min_workers = 1, .asynchronous = true, .workers_update = true}) {}

  void describe(option_visitor& visitor) override {
    describe_local_steps(visitor, local_steps_);
    visitor.real("moving_rate", moving_rate_, {.min = 1e-30},
                 "moving rate beta; each exchange moves the worker and the "
                 "center by alpha = beta / workers of their difference");
    serving.describe(visitor);
  }

  int64_t local_steps() const override { return local_steps_; }

  std::unique_ptr<protocol> make(node_context& node) const override {
    auto alpha
      = moving_rate_ / static_cast<double>(node.nodes() - serving.servers);
    if (node.role() == node_role::parameter_server)
      return std::make_unique<easgd_server>(node, serving, alpha);
    return std::make_unique<easgd_worker>(node, serving, local_steps_, alpha);
  }

  void check(const node_setting& node) const override {
    caps::check(serving, node, "easgd");
    if (node.role != node_role::parameter_server)
      return;
    auto workers = static_cast<double>(node.in_neighbors.size());
    if (moving_rate_ >= workers)
      throw input_error(
        fmt::format("easgd: moving_rate is {}, but must be below "
                    "the number of workers, {}",
                    moving_rate_, workers));
  }

  memory_cost memory(const node_setting& node) const override {
    // With a compressor, the servers keep a replica of each worker.
    auto replicas
      = serving.compression.none() ? 0 : node.nodes - serving.servers;
    return parameter_server_memory(serving, node,
                                   static_cast<double>(replicas));
  }

  std::optional<objective_traits>
  objective(const node_setting&) const override {
    return objective_traits{.weighting = serving.weighting,
                            .favors_fast_nodes = true};
  }

  bool elastic_membership() const override { return true; }
  bool data_independent() const override { return true; }

private:
  int64_t local_steps_ = 10;
  /// beta, alpha times the number of workers.
  double moving_rate_ = 0.9;
};

} // namespace

std::unique_ptr<protocol_factory> easgd() {
  return std::make_unique<easgd_factory>();
}

} // namespace caps
