#include "actors/protocols/local_update/async_diloco.hpp"

#include "actors/protocols/groups/servers/server_group.hpp"
#include "actors/protocols/groups/servers/worker_group.hpp"
#include "actors/protocols/presets/local_rounds.hpp"
#include "actors/protocols/presets/server_factory.hpp"
#include "models/optim/optimizer_size.hpp"
#include "models/optim/outer_optimizer.hpp"

#include <algorithm>
#include <cmath>
#include <vector>

namespace caps {

namespace {

struct async_diloco_options {
  int64_t local_steps = 10;
  bool dynamic_steps = true;
  node_context::duration grace{0};
};

class async_diloco_worker final : public role {
public:
  async_diloco_worker(node_context& node,
                      const parameter_server_options& serving,
                      int64_t local_steps)
    : role(node, "async_diloco"),
      servers_(*this, serving, update_kind::pseudo_gradient) {
    on("train", [this, local_steps](const event& reply) {
      auto steps = reply.values.contains("local_steps")
                     ? reply.values.count("local_steps")
                     : local_steps;
      train(servers_.round_length(steps), "push");
    });
    on("push", [this](const event& trained) {
      servers_.push(servers_.pseudo_gradient(), trained.batches, "train");
    });
  }

  void start() override { servers_.pull("train"); }

private:
  server_group servers_;
};

class async_diloco_server final : public role {
public:
  async_diloco_server(node_context& node,
                      const parameter_server_options& serving,
                      const async_diloco_options& options,
                      std::unique_ptr<optimizer> outer)
    : role(node, "async_diloco"), options_(options), outer_(std::move(outer)),
      workers_(*this, serving, "apply"), speeds_(workers_.members().size()) {
    on("apply", &async_diloco_server::apply);
    on("end_grace", &async_diloco_server::end_grace);
    state("speeds", speeds_);
    state("deferred", deferred_);
    declared_state().add_visited("outer",
                                 [this](state_visitor& visitor) {
                                   visit_state_except_lr(visitor, *outer_);
                                 },
                                 {.retained = true});
  }

private:
  void apply(const event& push) {
    const auto& from = workers_[push.from];
    auto steps = push.values.count("steps");
    if (auto time = to_seconds(node().now() - from.replied_at); time > 0)
      speed_of(from.id) = static_cast<double>(steps) / time;
    if (!workers_.update(*outer_, workers_.weighted(from.id, push["gradient"]),
                         steps))
      return;
    if (options_.grace.count() == 0 || from.is_done) {
      reply_with(from.id, next_round_length(from.id));
      return;
    }
    if (deferred_.empty())
      after(options_.grace, "end_grace");
    deferred_[from.id] = next_round_length(from.id);
  }

  void end_grace() {
    for (auto [worker, length] : std::exchange(deferred_, {}))
      reply_with(static_cast<node_id>(worker), length);
  }

  /// All servers see the same pushes, so only the first sets round lengths.
  void reply_with(node_id worker, int64_t length) {
    named_values fields;
    if (options_.dynamic_steps
        && node().servers().front().server == node().id())
      fields.set({"local_steps", static_cast<double>(length)});
    workers_.reply(worker, std::move(fields));
  }

  int64_t next_round_length(node_id worker) {
    double fastest = 0;
    for (const auto& other : workers_.members())
      if (!other.is_lost)
        fastest = std::max(fastest, speed_of(other.id));
    auto share = fastest > 0 ? speed_of(worker) / fastest : 1;
    return std::max<int64_t>(
      1, std::llround(share * static_cast<double>(options_.local_steps)));
  }

  double& speed_of(node_id worker) {
    return speeds_.at(static_cast<size_t>(worker));
  }

  async_diloco_options options_;
  std::unique_ptr<optimizer> outer_;
  worker_group workers_;
  /// Steps per second in each worker's last round, including communication.
  std::vector<double> speeds_;
  /// The workers that wait for the end of the grace period, and the lengths of
  /// their next rounds.
  std::map<int64_t, int64_t> deferred_;
};

class async_diloco_factory final : public server_factory {
public:
  async_diloco_factory()
    : server_factory(
        {.min_workers = 1, .asynchronous = true, .workers_update = true}) {}

  void describe(option_visitor& visitor) override {
    describe_local_steps(visitor, options_.local_steps);
    visitor.boolean("dynamic_steps", options_.dynamic_steps,
                    "scale each worker's local steps by its speed; the fastest "
                    "worker takes local_steps");
    visitor.time("grace", options_.grace,
                 "time the server waits for more workers after a push; all "
                 "that push in this window receive the same parameters");
    outer_.describe(visitor);
    serving.describe(visitor);
    if (options_.local_steps == 1)
      visitor.mark_ineffective("dynamic_steps", "local_steps is 1");
  }

  bool needs_whole_tensors() const override {
    return serving.needs_whole_tensors() || outer_.needs_whole_tensors();
  }

  std::optional<double> outer_optimizer_vectors() const override {
    return optimizer_vectors_of(outer_);
  }

  int64_t local_steps() const override { return options_.local_steps; }

  std::unique_ptr<protocol> make(node_context& node) const override {
    if (node.role() == node_role::parameter_server)
      return std::make_unique<async_diloco_server>(
        node, serving, options_, node.make_outer_optimizer(outer_));
    return std::make_unique<async_diloco_worker>(node, serving,
                                                 options_.local_steps);
  }

  void check(const node_setting& node) const override {
    caps::check(serving, node, "async_diloco");
    if (node.id == 0)
      outer_.check();
  }

  memory_cost memory(const node_setting& node) const override {
    return parameter_server_memory(serving, node, optimizer_vectors_of(outer_));
  }

  std::optional<objective_traits>
  objective(const node_setting&) const override {
    return objective_traits{.weighting = serving.weighting,
                            .favors_fast_nodes = true};
  }

  bool elastic_membership() const override { return true; }
  bool data_independent() const override { return true; }

private:
  async_diloco_options options_;
  outer_optimizer_choice outer_{
    {.learning_rate = 0.7, .momentum = 0.9, .nesterov = true},
    "delayed_nesterov"};
};

} // namespace

std::unique_ptr<protocol_factory> async_diloco() {
  return std::make_unique<async_diloco_factory>();
}

} // namespace caps
