// Elastic averaging SGD (Zhang, Choromanska and LeCun, NeurIPS 2015), the
// asynchronous algorithm: parameter servers hold the center variable. Every
// tau steps, a worker and the center move toward each other by alpha times
// their difference. The worker's gradient is computed before this move:
//
//     d = alpha (x - center),  center = center + d,  x = x - d - lr g(x)
//
// Here x is the worker's parameters, tau is the option `local_steps`, and
// alpha is `moving_rate` divided by the number of workers.
//
// With sample weighting the center moves by d n_i / max_j n_j instead, where
// n_i is the shard size of the worker.
//
// With momentum in the workers' optimizer it is EAMSGD. Evaluation uses the
// center variable.
//
// With a compressor, the servers keep a replica of each worker's parameters,
// and a push carries the compressed difference to it. The center moves toward
// the replica, so unlike with error feedback it cannot overshoot.
//
// Cost per worker and tau steps: its parameters to the servers, and the center
// back.

#include "actors/protocols/presets/built_in_factories.hpp"

#include "actors/protocols/groups/servers/server_group.hpp"
#include "actors/protocols/groups/servers/worker_group.hpp"
#include "actors/protocols/presets/local_rounds.hpp"
#include "actors/protocols/presets/role_protocol.hpp"
#include "models/kernels/linear_sum.hpp"
#include "models/optim/sgd.hpp"
#include "models/rules/elastic.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <vector>

namespace caps {

namespace {

/// Scales the center's step toward `worker` by that worker's aggregation
/// weight, such as its number of samples. At most 1, so that the center cannot
/// overshoot at any valid moving rate.
double center_scale(const std::vector<int64_t>& weights, node_id worker) {
  return static_cast<double>(weights[static_cast<size_t>(worker)])
         / static_cast<double>(std::ranges::max(weights));
}

struct easgd_protocol : parameter_server_protocol {
  easgd_protocol()
    : parameter_server_protocol(
        "easgd",
        {.min_workers = 1, .asynchronous = true, .workers_update = true}) {}

  void options(option_visitor& visitor) override {
    describe_local_steps(visitor, period);
    visitor.real("moving_rate", moving_rate, {.min = 1e-30},
                 "strength beta of the pull between the workers and the "
                 "servers' center model; each exchange moves a worker and the "
                 "center toward each other by beta / workers of their "
                 "difference; must be below the number of workers");
  }

  int64_t local_steps() const override { return period; }

  double alpha(const node_context& node) const {
    return moving_rate / static_cast<double>(node.nodes() - serving.servers);
  }

  void validate(const node_setting& node) const override {
    if (node.role != node_role::parameter_server)
      return;
    auto workers = static_cast<double>(node.in_neighbors.size());
    if (moving_rate >= workers)
      throw input_error(
        fmt::format("easgd: moving_rate is {}, but must be below "
                    "the number of workers, {}",
                    moving_rate, workers));
  }

  memory_cost memory(const node_setting& node) const override {
    // With a compressor, the servers keep a replica of each worker.
    auto replicas
      = serving.compression.none() ? 0 : node.nodes - serving.servers;
    return parameter_server_memory(serving, node,
                                   static_cast<double>(replicas));
  }

  /// Lets planning warn that fast workers count more, a bias on non-IID data.
  std::optional<objective_traits>
  objective(const node_setting&) const override {
    return objective_traits{.weighting = serving.weighting,
                            .favors_fast_nodes = true};
  }

  bool elastic_membership() const override { return true; }
  bool data_independent() const override { return true; }
  bool uniform_rounds() const override { return true; }

  int64_t period = 10;
  /// beta, which is alpha times the number of workers.
  double moving_rate = 0.9;
};

class easgd_worker final : public role {
public:
  easgd_worker(node_context& node, const easgd_protocol& method)
    : role(node, method.name()), local_steps_(method.period),
      alpha_(method.alpha(node)), weighting_(method.group_options().weighting),
      rounds_pushes_(!method.group_options().compression.none()
                     && method.group_options().compression.traits().strength
                          != compression_strength::extreme),
      servers_(*this, method.group_options(), update_kind::other,
               push_content::parameters) {
    declare<&easgd_worker::begin_round>("train");
    declare<&easgd_worker::last_step, &easgd_worker::push,
            &easgd_worker::elastic_step>();
    state("batches", batches_);
  }

  void start() override { servers_.pull(&easgd_worker::begin_round); }

private:
  void begin_round() {
    // All steps of a round but the last are ordinary local steps.
    auto steps = servers_.round_length(local_steps_ - step() % local_steps_);
    if (steps > 1)
      train(steps - 1, &easgd_worker::last_step);
    else
      last_step({});
  }

  /// The last gradient of a round is applied after the exchange.
  void last_step(const batch_totals& trained) {
    batches_ = trained;
    gradient(&easgd_worker::push);
  }

  void push(const batch_totals& last) {
    batches_ += last;
    // Send the parameters themselves. The reply, the updated center, goes to
    // `elastic_step` instead of replacing them.
    servers_.push(weights(), batches_, &easgd_worker::begin_round,
                  &easgd_worker::elastic_step);
  }

  void elastic_step(const incoming<pulled_parameters>& center) {
    // The reply is the center after its move, which has closed scale * alpha of
    // the gap. Choose the rate that moves the worker by alpha of the original
    // gap.
    auto scale
      = center_scale(aggregation_weights(node(), weighting_), node().id());
    auto rate = alpha_ / (1 + alpha_ * (1 - scale));
    // The center has moved toward the weights as the compressor has rounded
    // them. Pulling on the rounding error too would erase the progress that has
    // not been sent yet.
    auto target = center->parameters;
    if (rounds_pushes_)
      target = servers_.unsent_parameters().add_(target);
    // Move toward the center, and then apply the gradient from before the move.
    node().parameters().weights().renew([&](const at::Tensor& next) {
      elastic_pull(weights(), target, rate, next);
    });
    optimizer_step();
  }

  int64_t local_steps_;
  double alpha_;
  std::string weighting_;
  /// Whether the center sees nearly, but not exactly, this worker's weights.
  bool rounds_pushes_;
  server_group servers_;
  /// The batches of the current round.
  batch_totals batches_;
};

class easgd_server final : public role {
public:
  easgd_server(node_context& node, const easgd_protocol& method)
    : role(node, method.name()),
      move_(sgd_options{.learning_rate = method.alpha(node)}),
      workers_(*this, method.group_options(), &easgd_server::move_center, {},
               push_content::parameters) {
    declare<&easgd_server::move_center>();
  }

private:
  void move_center(const incoming<worker_push>& push) {
    // Moving the center by alpha (x - center) is an SGD step along center - x.
    // The field `gradient` of the push holds the worker's parameters x.
    auto& gap = node().parameters().gradient();
    gap.renew([&](const at::Tensor& next) {
      difference(weights(), push->gradient, next);
    });
    workers_.update(move_, gap.read(), push->steps,
                    center_scale(workers_.weights(), push.from));
    workers_.reply(push.from);
  }

  /// Plain SGD, so snapshots need not save it.
  sgd move_;
  worker_group workers_;
};

} // namespace

std::unique_ptr<protocol_factory> easgd() {
  return make_protocol<easgd_protocol, easgd_worker, easgd_server>();
}

} // namespace caps
