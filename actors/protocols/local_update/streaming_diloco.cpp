// Streaming DiLoCo (Douillard et al., "Streaming DiLoCo with overlapping
// communication: towards a distributed free lunch", 2025). It spreads DiLoCo's
// traffic over the round by splitting the parameters into P fragments.
// Fragment p, counted from 0, is first synchronized after (p + 1) H / P steps,
// and then every H steps. Nodes keep training their local parameters w during
// its all-reduce:
//
//     after t steps        start to all-reduce delta_p = theta_p - w_p
//     after t + overlap    theta_p = outer(theta_p, mean of delta_p)
//                          w_p = mix w_p + (1 - mix) theta_p
//
// P and H are the options `fragments` and `local_steps`; `overlap` and `mix`
// are options too. All nodes have the same outer parameters theta, which are
// evaluated and saved. The last round of each fragment extends to the end of
// the run, so that no progress is lost. delta_p is the fragment's
// pseudo-gradient.
//
// Cost per node and H steps: 2 (n - 1) / n parameter vectors.

#include "actors/protocols/presets/built_in_factories.hpp"

#include "actors/protocols/core/fragment_optimizer.hpp"
#include "actors/protocols/groups/ring/ring_factory.hpp"
#include "models/optim/optimizer_size.hpp"
#include "models/optim/outer_optimizer.hpp"
#include "models/rules/averaging.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <deque>
#include <utility>
#include <vector>

namespace caps {

namespace {

struct streaming_options {
  int64_t local_steps = 10;
  int64_t overlap = 1;
  double mix = 0.5;
};

/// The synchronization of a fragment, from its pseudo-gradient to its merge.
struct fragment_transfer {
  enum class stage : uint8_t {
    /// Waits for the all-reduces of earlier fragments.
    queued,
    /// Its all-reduce is under way.
    running,
    /// `delta` holds the mean, which has yet to be applied.
    averaged,
  };

  size_t fragment = 0;
  /// The step count of the node at which the result is merged.
  int64_t merge_at = 0;
  /// This node's pseudo-gradient and buffers, and later their means.
  at::Tensor delta{};
  at::Tensor buffers{};
  stage progress = stage::queued;
  /// The `ring_percents::current` of the mean.
  int64_t percent = 0;

  bool is_averaged() const { return progress == stage::averaged; }

  void visit_state(state_visitor& visitor) {
    visit_value(visitor, "fragment", fragment);
    visit_value(visitor, "merge_at", merge_at);
    visit_value(visitor, "delta", delta);
    visit_value(visitor, "buffers", buffers);
    visit_value(visitor, "progress", progress);
    visit_value(visitor, "percent", percent);
  }
};

class streaming_peer final : public role {
public:
  streaming_peer(node_context& node, const streaming_options& options,
                 ring_options ring, fragment_optimizer outer)
    : role(node, "streaming_diloco"), options_(options),
      ring_(*this, std::move(ring)), outer_(std::move(outer)) {
    declare<&streaming_peer::synchronize, &streaming_peer::receive_mean>();
    state("global", global_);
    if (node.averages_buffers())
      state("global_buffers", global_buffers_, never_copied);
    state("outer", outer_);
    declared_state().add_visited("transfers", [this](state_visitor& visitor) {
      visit_list(visitor, "queue", transfers_);
    });
  }

  /// Also runs if the ring restarts. Dropping the pending transfers loses no
  /// progress, because the next pseudo-gradients include it.
  void start() override {
    if (!global_.defined())
      global_ = weights().clone();
    if (!global_buffers_.defined() && node().averages_buffers())
      global_buffers_ = buffers();
    transfers_.clear();
    train_round(&streaming_peer::synchronize);
  }

  at::Tensor reported_weights() override { return global_; }
  at::Tensor reported_buffers() override { return global_buffers_; }

private:
  /// Returns the step count, greater than `step()`, at which a fragment is next
  /// synchronized. Its last round extends to the end of the run, so that no
  /// progress is lost.
  int64_t next_turn(size_t fragment) const {
    auto period = options_.local_steps;
    auto offset = (static_cast<int64_t>(fragment) + 1) * period
                  / std::ssize(ring_.fragments());
    auto turn = step() + period - (step() + period - offset) % period;
    return turn + period > node().steps_total() ? node().steps_total() : turn;
  }

  /// Training pauses at the next step in which a fragment is sent or merged.
  int64_t steps_left_in_round() const override {
    auto end
      = transfers_.empty() ? node().steps_total() : transfers_.front().merge_at;
    for (size_t i = 0; i < ring_.fragments().size(); ++i)
      end = std::min(end, next_turn(i));
    return end - step();
  }

  at::Tensor part(const at::Tensor& whole, size_t fragment) const {
    auto [offset, numel] = ring_.fragments().at(fragment);
    return whole.narrow(0, offset, numel);
  }

  /// Phase 1: queues the pseudo-gradient of each fragment whose turn it is.
  void synchronize() {
    auto steps = step() + 1; // the latest is not counted yet
    for (size_t i = 0; i < ring_.fragments().size(); ++i) {
      if (next_turn(i) != steps)
        continue;
      transfers_.push_back({i, steps + options_.overlap,
                            part(global_, i).sub(part(weights(), i))});
      if (node().averages_buffers())
        transfers_.back().buffers
          = node().parameters().buffers().read().clone();
    }
    average_next();
    merge_and_train();
  }

  fragment_transfer* first_without_mean() {
    auto found
      = std::ranges::find_if_not(transfers_, &fragment_transfer::is_averaged);
    return found != transfers_.end() ? &*found : nullptr;
  }

  /// Phase 2: starts the oldest queued all-reduce. The ring runs only one
  /// operation at a time.
  void average_next() {
    auto next = first_without_mean();
    if (next == nullptr || next->progress != fragment_transfer::stage::queued)
      return;
    next->progress = fragment_transfer::stage::running;
    ring_.average_fragment(next->fragment, std::exchange(next->delta, {}),
                           next->buffers, &streaming_peer::receive_mean);
  }

  void receive_mean(const averaged& result) {
    auto transfer = first_without_mean();
    if (transfer == nullptr)
      throw input_error("invalid snapshot: no fragment awaits this mean");
    transfer->progress = fragment_transfer::stage::averaged;
    transfer->delta = result.mean;
    transfer->percent = node().agreed_percents().current;
    if (node().averages_buffers())
      transfer->buffers = result.buffers;
    average_next();
    // Resume if training was waiting for this mean. An early mean waits for its
    // step instead, so that results do not depend on the network's timing.
    if (!has_computation())
      merge_and_train();
  }

  /// Phase 3: merges the fragments that are due, and continues training. If a
  /// due mean has not arrived, training waits for `receive_mean`.
  void merge_and_train() {
    for (; !transfers_.empty(); transfers_.pop_front()) {
      const auto& transfer = transfers_.front();
      if (transfer.merge_at > step() + 1 && !node().is_last_step())
        break;
      if (!transfer.is_averaged())
        return;
      merge(transfer);
    }
    train_round(&streaming_peer::synchronize);
  }

  void merge(const fragment_transfer& transfer) {
    // Blending keeps a part of the progress made during the all-reduce. After
    // the last step, all nodes take the outer parameters instead.
    auto mix = node().is_last_step() ? 0 : options_.mix;
    auto blend = [mix](const at::Tensor& own, const at::Tensor& shared) {
      average(own, mix, std::array{shared}, std::array{1 - mix}, own);
    };
    // Later all-reduces may have moved the outer optimizer's schedule, but not
    // on all nodes.
    node().set_agreed_percents(
      {transfer.percent, node().agreed_percents().next});
    outer_.step(transfer.fragment, global_, transfer.delta);
    auto& own = node().parameters();
    blend(part(own.weights().writable(), transfer.fragment),
          part(global_, transfer.fragment));
    if (!node().averages_buffers())
      return;
    blend(own.buffers().writable(), transfer.buffers);
    global_buffers_ = transfer.buffers.clone(); // a view of the whole mean
  }

  streaming_options options_;
  ring_group ring_;
  fragment_optimizer outer_;
  /// The outer parameters theta, as one flat vector.
  at::Tensor global_;
  /// The mean of the buffers that came with the last merged fragment.
  at::Tensor global_buffers_;
  /// Oldest first.
  std::deque<fragment_transfer> transfers_;
};

class streaming_factory final : public ring_factory<> {
public:
  /// The paper accumulates its 4-bit values in full precision, whereas a ring
  /// would round each partial sum.
  streaming_factory() {
    ring_.allreduce.collective = "butterfly";
    ring_.fragments = 4;
  }

  void describe(option_visitor& visitor) override {
    visitor.integer("fragments", ring_.fragments, {.min = 1, .max = 10'000},
                    "number P of fragments into which the parameters are "
                    "split; they are synchronized at different steps, which "
                    "spreads the traffic over the round");
    visitor.integer("local_steps", options_.local_steps,
                    {.min = 1, .max = 1'000'000},
                    "number H of local steps between two synchronizations of "
                    "the same fragment");
    visitor.integer("overlap", options_.overlap, at_least(0),
                    "number tau of steps that nodes keep training during a "
                    "fragment's all-reduce, before they wait for its result; "
                    "must be less than local_steps");
    visitor.real("mix", options_.mix, {.min = 0, .max = 1, .max_open = true},
                 "weight alpha that a node's local parameters keep when it "
                 "merges a synchronized fragment; 0 replaces them, which "
                 "discards the steps taken during the overlap");
    visitor.integer("servers", servers_, at_least(0),
                    "must be 0, because streaming_diloco always all-reduces "
                    "and, unlike diloco, cannot use parameter servers");
    if (servers_ > 0)
      visitor.mark_conflicting(
        "servers",
        fmt::format("streaming_diloco all-reduces its fragments, as in its "
                    "paper; set protocol.fragments = {}; remove any "
                    "compress_pulls, min_workers and server ids in [[host]]",
                    servers_));
    outer_.describe(visitor);
    ring_.allreduce.describe(visitor);
    ring_.aggregation.describe(visitor);
    ring_.compression.describe(visitor);
  }

  int64_t local_steps() const override { return options_.local_steps; }

  std::map<std::string, int64_t> fixed_options() const override {
    auto result = ring_factory::fixed_options();
    result["fragments"] = ring_.fragments;
    return result;
  }

  /// There is no known moment at which all nodes have merged the same
  /// fragments. These two options do not affect the shared outer model.
  std::optional<std::vector<std::string>> changeable_options() const override {
    return std::vector<std::string>{"mix", "overlap"};
  }

  std::vector<field_size> field_sizes() const override {
    auto result = on_ring().field_sizes();
    result.insert(result.end(),
                  {field_size::proportional("average/receive_mean"),
                   field_size::proportional("state/transfers.*.delta"),
                   field_size::fixed("state/transfers.*.buffers")});
    return as_optional(std::move(result));
  }

  std::optional<double> outer_optimizer_vectors() const override {
    return optimizer_vectors_of(outer_);
  }

  std::unique_ptr<protocol> make(node_context& node) const override {
    auto ring = on_ring();
    auto of_task = task_outer_optimizer(node);
    if (of_task)
      ring.keeps_tensors_whole = true;
    fragment_optimizer outer{node, outer_, std::move(of_task),
                             ring.fragments_of(node.parameters().layout())};
    ring.terms = update_kind::pseudo_gradient;
    return std::make_unique<streaming_peer>(node, options_, std::move(ring),
                                            std::move(outer));
  }

  void check(const node_setting& node) const override {
    if (node.id != 0)
      return; // The same for all nodes.
    outer_.check();
    on_ring().check(node);
    if (options_.overlap >= options_.local_steps)
      throw input_error(fmt::format("streaming_diloco: overlap is {}, but must "
                                    "be less than local_steps = {}",
                                    options_.overlap, options_.local_steps));
  }

  round_cost cost(const node_setting& node) const override {
    auto result = ring_factory::cost(node);
    result.messages *= static_cast<double>(ring_.fragments);
    result.buffers.value() *= static_cast<double>(ring_.fragments);
    return result;
  }

  memory_cost memory(const node_setting& node) const override {
    auto result = ring_.memory(node);
    // Parameters, gradient and outer parameters.
    auto own = 3 + optimizer_vectors_of(outer_);
    result.resident += own;
    result.stored += own;
    return result;
  }

  bool elastic_membership() const override { return true; }

  timing_traits timing() const override {
    auto result = ring_factory::timing();
    result.fragments = ring_.fragments;
    result.overlaps_steps = options_.overlap > 0;
    return result;
  }

  std::optional<objective_traits>
  objective(const node_setting&) const override {
    return objective_traits{};
  }

  bool data_independent() const override { return true; }
  bool uniform_rounds() const override { return true; }

private:
  ring_options on_ring() const {
    auto result = ring_;
    result.keeps_tensors_whole = outer_.needs_whole_tensors();
    return result;
  }

  streaming_options options_;
  int64_t servers_ = 0;
  outer_optimizer_choice outer_{
    {.learning_rate = 0.7, .momentum = 0.9, .nesterov = true}};
};

} // namespace

std::unique_ptr<protocol_factory> streaming_diloco() {
  return std::make_unique<streaming_factory>();
}

} // namespace caps
