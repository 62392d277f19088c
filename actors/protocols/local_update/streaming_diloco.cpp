#include "actors/protocols/local_update/streaming_diloco.hpp"

#include "actors/protocols/groups/servers/server_group.hpp"
#include "actors/protocols/local_update/streaming_diloco_schedule.hpp"
#include "actors/protocols/presets/server_factory.hpp"
#include "actors/protocols/presets/synchronous_roles.hpp"
#include "models/kernels/linear_sum.hpp"
#include "models/optim/optimizer_size.hpp"
#include "models/optim/outer_optimizer.hpp"
#include "models/rules/averaging.hpp"

#include <ATen/ops/empty_like.h>

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <vector>

namespace caps {

namespace {

struct streaming_options {
  int64_t local_steps = 10;
  int64_t overlap = 1;
  double mix = 0.5;
};

/// A worker that keeps training while fragments are in flight.
class streaming_worker final : public role {
public:
  streaming_worker(node_context& node, const parameter_server_options& serving,
                   const streaming_options& options, fragment_schedule rounds,
                   double outer_rate)
    : role(node, "streaming_diloco"), options_(options), rounds_(rounds),
      servers_(*this, serving, outer_rate), fragments_(node.servers().size()) {
    on("begin", &streaming_worker::begin);
    on("trained", &streaming_worker::synchronize);
    on("received", &streaming_worker::received);
    state("updates", updates_);
    for (size_t i = 0; i < fragments_.size(); ++i)
      state(fmt::format("fragment {}", i), fragments_[i]);
  }

  void start() override { servers_.pull("begin"); }

private:
  struct fragment {
    /// Update count at the next push.
    int64_t push_at = 0;
    /// Update count at which to merge the reply; unset if no push is pending.
    std::optional<int64_t> merge_at;
    /// The batches since the last push.
    batch_totals batches;

    void visit_state(state_visitor& visitor) {
      visit_value(visitor, "push_at", push_at);
      visit_value(visitor, "merge_at", merge_at);
      visit_nested(visitor, "batches", batches);
    }
  };

  void begin() {
    for (size_t i = 0; i < fragments_.size(); ++i)
      schedule(i);
    train_round("trained");
  }

  void observe(const gradient_ready& batch) override {
    ++updates_;
    for (auto& each : fragments_)
      each.batches.add(batch);
  }

  /// Until the next push; a single step while a fragment awaits its merge.
  int64_t steps_left_in_round() const override {
    auto result = rounds_.total - updates_;
    for (size_t i = 0; i < fragments_.size(); ++i)
      if (fragments_[i].merge_at || servers_.shards()[i].is_final())
        return 1;
      else
        result = std::min(result, fragments_[i].push_at - updates_);
    return result;
  }

  void received(const event& reply) {
    schedule(static_cast<size_t>(reply.values.count("shard")));
    if (!is_computing())
      synchronize();
  }

  /// Also advances the update count to the server's version, so that a
  /// returning worker follows the same schedule as the others.
  void schedule(size_t i) {
    if (servers_.shards()[i].is_final())
      return;
    auto version = static_cast<int64_t>(servers_.shards()[i].version);
    updates_ = std::max({updates_, version, step()});
    fragments_[i].push_at = rounds_.next(i, version);
  }

  /// Merges and pushes the due fragments, and continues unless one is missing.
  /// A worker that has fallen behind pushes again at once: it must not block
  /// while a server waits for it.
  void synchronize() {
    auto is_blocked = false;
    for (size_t i = 0; i < fragments_.size(); ++i) {
      const auto& own = fragments_[i];
      const auto& shard = servers_.shards()[i];
      auto must_push = updates_ >= own.push_at && !shard.is_final();
      auto is_due = [&] { return own.merge_at && updates_ >= *own.merge_at; };
      if (shard.pending == 0 && own.merge_at && (is_due() || must_push))
        merge(i);
      if (shard.pending == 0 && must_push)
        push(i);
      is_blocked = is_blocked || is_due();
    }
    if (is_blocked)
      servers_.begin_waiting();
    else if (servers_.finish_step())
      train_round("trained");
  }

  void push(size_t i) {
    const auto& shard = servers_.shards()[i];
    auto pseudo_gradient = at::empty_like(shard.parameters);
    difference(shard.parameters,
               weights().narrow(0, shard.part.offset, shard.part.numel),
               pseudo_gradient);
    fragments_[i].merge_at
      = std::min(updates_ + options_.overlap, rounds_.total);
    servers_.push_to(i, pseudo_gradient,
                     std::exchange(fragments_[i].batches, {}), "received");
  }

  void merge(size_t i) {
    const auto& shard = servers_.shards()[i];
    auto own = node().parameters().weights().writable().narrow(
      0, shard.part.offset, shard.part.numel);
    average(own, options_.mix, std::array{shard.parameters},
            std::array{1 - options_.mix}, own);
    fragments_[i].merge_at.reset();
  }

  streaming_options options_;
  fragment_schedule rounds_;
  server_group servers_;
  /// This worker's update count, advanced if it fell behind.
  int64_t updates_ = 0;
  /// Indexed like the shards.
  std::vector<fragment> fragments_;
};

class streaming_factory final : public server_factory {
public:
  streaming_factory()
    : server_factory({.servers = 4, .workers_update = true}) {}

  void describe(option_visitor& visitor) override {
    visitor.integer("local_steps", options_.local_steps,
                    {.min = 1, .max = 1'000'000},
                    "local steps H between two synchronizations of a fragment; "
                    "each server holds one fragment");
    visitor.integer("overlap", options_.overlap, at_least(0),
                    "steps tau that workers take while a fragment is in "
                    "flight; must be less than local_steps");
    visitor.real("mix", options_.mix, {.min = 0, .max = 1, .max_open = true},
                 "weight alpha of the local parameters when merging a "
                 "fragment; 0 discards the steps taken during the overlap");
    outer_.describe(visitor);
    serving.describe(visitor);
  }

  bool needs_whole_tensors() const override {
    return serving.needs_whole_tensors() || outer_.needs_whole_tensors();
  }

  std::optional<double> outer_optimizer_vectors() const override {
    return optimizer_vectors_of(outer_);
  }

  int64_t local_steps() const override { return options_.local_steps; }

  std::unique_ptr<protocol> make(node_context& node) const override {
    auto outer = node.make_outer_optimizer(outer_);
    fragment_schedule rounds{serving.servers, options_.local_steps,
                             node.steps_total()};
    if (node.role() == node_role::worker)
      return std::make_unique<streaming_worker>(node, serving, options_, rounds,
                                                outer->learning_rate());
    auto fragment
      = static_cast<size_t>(node.id() - node.servers().front().server);
    return make_synchronous_server(
      node, "streaming_diloco", serving,
      {std::move(outer),
       std::bind_front(&fragment_schedule::next, rounds, fragment)});
  }

  void check(const node_setting& node) const override {
    caps::check(serving, node, "streaming_diloco");
    if (node.id != 0)
      return; // The same for all nodes.
    outer_.check();
    if (options_.overlap >= options_.local_steps)
      throw input_error(fmt::format("streaming_diloco: overlap is {}, but must "
                                    "be less than local_steps = {}",
                                    options_.overlap, options_.local_steps));
  }

  memory_cost memory(const node_setting& node) const override {
    auto result
      = parameter_server_memory(serving, node, optimizer_vectors_of(outer_));
    if (node.role
        == node_role::worker) // it keeps the pseudo-gradients it pushed
      ++result.resident;
    return result;
  }

  bool elastic_membership() const override { return true; }
  bool data_independent() const override { return true; }

private:
  streaming_options options_;
  outer_optimizer_choice outer_{
    {.learning_rate = 0.7, .momentum = 0.9, .nesterov = true}};
};

} // namespace

std::unique_ptr<protocol_factory> streaming_diloco() {
  return std::make_unique<streaming_factory>();
}

} // namespace caps
