// Asynchronous DiLoCo (Liu et al., "Asynchronous local-SGD training for
// language modeling", 2024). Each worker takes H steps with its inner
// optimizer, and pushes its pseudo-gradient: the parameters that it received
// minus the trained ones. The server applies each pseudo-gradient on arrival,
// however stale it is. The default outer optimizer, `delayed_nesterov`, is
// designed for this and updates its momentum only every N steps.
//
// With `dynamic_steps`, slower workers take fewer local steps, so that all
// pseudo-gradients are about equally stale. From the speeds that it observes,
// the server assigns H_i = round(H speed_i / max speed).
//
// Cost per worker and H steps: one pseudo-gradient sent and one parameter
// vector received.

#include "actors/protocols/presets/built_in_factories.hpp"

#include "actors/protocols/groups/servers/server_group.hpp"
#include "actors/protocols/groups/servers/worker_group.hpp"
#include "actors/protocols/presets/local_rounds.hpp"
#include "actors/protocols/presets/role_protocol.hpp"
#include "models/optim/optimizer_size.hpp"
#include "models/optim/outer_optimizer.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <optional>
#include <vector>

namespace caps {

namespace {

/// What a server adds to the parameters in its reply.
struct round_assignment {
  /// The length of the worker's next round; unset for protocol.local_steps.
  std::optional<int64_t> local_steps{};
};
CAPS_MESSAGE(round_assignment, local_steps)

struct async_diloco_protocol : parameter_server_protocol {
  async_diloco_protocol()
    : parameter_server_protocol(
        "async_diloco",
        {.min_workers = 1, .asynchronous = true, .workers_update = true}) {}

  void options(option_visitor& visitor) override {
    describe_local_steps(visitor, period);
    visitor.boolean(
      "dynamic_steps", dynamic_steps,
      "give slower workers proportionally fewer local steps, so that all "
      "rounds take about the same time; the fastest worker takes local_steps");
    visitor.time("grace", grace,
                 "time by which the server delays its reply to a push, so that "
                 "all workers that push within this time continue from the "
                 "same parameters; 0 replies at once");
    outer.describe(visitor);
    if (period == 1)
      visitor.mark_ineffective("dynamic_steps", "local_steps is 1");
  }

  bool needs_whole_tensors() const override {
    return serving.needs_whole_tensors() || outer.needs_whole_tensors();
  }

  std::optional<double> outer_optimizer_vectors() const override {
    return optimizer_vectors_of(outer);
  }

  int64_t local_steps() const override { return period; }

  void validate(const node_setting& node) const override {
    if (node.id == 0)
      outer.check();
  }

  std::optional<objective_traits>
  objective(const node_setting&) const override {
    objective_traits result{.weighting = serving.weighting,
                            .favors_fast_nodes = true};
    if (outer.name() == "lars")
      result.non_iid_bias = "LARS normalizes each worker's update, which "
                            "cancels its weight; choose another protocol.outer";
    return result;
  }

  /// The momentum advances once per push of every worker, as in the paper,
  /// but at most in every fourth push.
  std::string scenario_defaults(int64_t workers) const override {
    return fmt::format("protocol.outer_delay = {}",
                       std::max<int64_t>(workers, 4));
  }

  /// A pseudo-gradient is at most about the distance to the minimum, whatever
  /// the curvature. Stability therefore depends on the gain: the number of
  /// pseudo-gradients by which the server moves between two pushes of a worker.
  std::vector<std::string>
  scenario_warnings(const node_setting& node,
                    const optimizer_setting& optimizer) const override {
    auto rule = outer.dynamics();
    if (!rule || optimizer.is_outer_from_task)
      return {};
    // The lag counts momentum updates, of which there is one per `delay`
    // pushes. In the long run, momentum m multiplies each step by 1 / (1 - m).
    auto workers = node.nodes - serving.servers;
    auto lag
      = static_cast<double>(workers - 1) / static_cast<double>(rule->delay);
    auto gain = rule->learning_rate * lag / (1 - rule->momentum);
    // The limits are empirical, from test_compressor_defaults.py. Nesterov's
    // look-ahead makes up for a lag of one momentum update.
    if (gain < (lag <= 1 ? 2.1 : 1.1))
      return {};
    return {fmt::format(
      "async_diloco may be unstable: the outer steps overshoot with "
      "pseudo-gradients that are up to {} updates old; set protocol = {{ outer "
      "= \"delayed_nesterov\", outer_delay = {}, outer_lr = 0.2, "
      "outer_momentum = 0.9 }}",
      workers - 1, workers)};
  }

  bool elastic_membership() const override { return true; }
  bool data_independent() const override { return true; }
  bool uniform_rounds() const override { return true; }

  int64_t period = 10;
  bool dynamic_steps = true;
  node_context::duration grace{0};
  /// At DiLoCo's rate of 0.7, stale pseudo-gradients make the model oscillate.
  outer_optimizer_choice outer{
    {.learning_rate = 0.2, .momentum = 0.9, .nesterov = true},
    "delayed_nesterov"};
};

/// Trains for the number of steps that the server assigns, pushes the
/// pseudo-gradient, and continues from the parameters in the reply.
class async_diloco_worker final : public role {
public:
  async_diloco_worker(node_context& node, const async_diloco_protocol& method)
    : role(node, method.name()), local_steps_(method.local_steps()),
      servers_(*this, method.group_options(), update_kind::pseudo_gradient) {
    declare<&async_diloco_worker::begin_round>("train");
    declare<&async_diloco_worker::push>();
  }

  void start() override {
    servers_.pull<round_assignment>(&async_diloco_worker::begin_round);
  }

private:
  void begin_round(const incoming<round_assignment>& assigned) {
    auto steps = assigned->local_steps.value_or(local_steps_);
    if (steps < 1)
      throw error(
        fmt::format("the server sent the invalid local_steps {}", steps));
    train(servers_.round_length(steps), &async_diloco_worker::push);
  }

  void push(const batch_totals& batches) {
    servers_.push<round_assignment>(servers_.pseudo_gradient(), batches,
                                    &async_diloco_worker::begin_round);
  }

  int64_t local_steps_;
  server_group servers_;
};

class async_diloco_server final : public role {
public:
  async_diloco_server(node_context& node, const async_diloco_protocol& method)
    : role(node, method.name()), method_(method),
      outer_(node.make_outer_optimizer(method.outer)),
      workers_(*this, method.group_options(), &async_diloco_server::apply),
      speeds_(workers_.members().size()) {
    declare<&async_diloco_server::apply, &async_diloco_server::end_grace>();
    state("speeds", speeds_);
    state("deferred", deferred_);
    declared_state().add_optimizer("outer", *outer_, {.retained = true});
  }

private:
  void apply(const incoming<worker_push>& push) {
    const auto& from = workers_[push.from];
    // Measure the worker's speed, which sets the length of its next round.
    if (auto time = to_seconds(node().now() - from.replied_at); time > 0)
      speed_of(from.id) = static_cast<double>(push->steps) / time;
    // Take the outer step at once, without waiting for other workers.
    if (!workers_.update(*outer_, workers_.weighted(from.id, push->gradient),
                         push->steps))
      return;
    if (method_.grace.count() == 0 || from.is_done) {
      reply_with(from.id, next_round_length(from.id));
      return;
    }
    // The first push opens a grace period. Workers that finish almost together
    // then all continue from parameters that include each other's updates.
    if (deferred_.empty())
      after(method_.grace, &async_diloco_server::end_grace);
    deferred_[from.id] = next_round_length(from.id);
  }

  void end_grace() {
    for (auto [worker, length] : std::exchange(deferred_, {}))
      reply_with(static_cast<node_id>(worker), length);
  }

  /// All servers see the same pushes, so only the first sets round lengths.
  void reply_with(node_id worker, int64_t length) {
    round_assignment assigned;
    if (method_.dynamic_steps && node().servers().front().server == node().id())
      assigned.local_steps = length;
    workers_.reply(worker, assigned);
  }

  int64_t next_round_length(node_id worker) {
    double fastest = 0;
    for (const auto& other : workers_.members())
      if (!other.is_lost)
        fastest = std::max(fastest, speed_of(other.id));
    auto share = fastest > 0 ? speed_of(worker) / fastest : 1;
    return std::max<int64_t>(
      1, std::llround(share * static_cast<double>(method_.period)));
  }

  double& speed_of(node_id worker) {
    return speeds_.at(static_cast<size_t>(worker));
  }

  const async_diloco_protocol& method_;
  std::unique_ptr<optimizer> outer_;
  worker_group workers_;
  /// Steps per second in each worker's last round, including communication.
  std::vector<double> speeds_;
  /// The workers that wait for the end of the grace period, and the lengths of
  /// their next rounds.
  std::map<int64_t, int64_t> deferred_;
};

} // namespace

std::unique_ptr<protocol_factory> async_diloco() {
  return make_protocol<async_diloco_protocol, async_diloco_worker,
                       async_diloco_server>();
}

} // namespace caps
