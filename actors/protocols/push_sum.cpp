#include "actors/protocols/push_sum.hpp"

#include "actors/node/payload_tensor.hpp"
#include "actors/protocols/swapping.hpp"
#include "models/checkpoint/state_archive.hpp"
#include "models/consensus/averaging.hpp"
#include "models/consensus/push_sum.hpp"
#include "models/state_values.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

namespace caps {

namespace {

/// A node's y does not get smaller when steps are made on z: nodes that nobody
/// sends to any more (the others have finished) would give away all they have.
constexpr double smallest_weight = 1e-6;

struct push_sum_options {
  std::string step_on = "sum";
};

class push_sum_protocol final : public swapping {
public:
  push_sum_protocol(node_context& node, const push_sum_options& options)
    : swapping(node, swap_order::swap_within_update),
      steps_on_ratio_(options.step_on == "ratio"),
      sum_(node.parameters().weights().read().numel(),
           node.parameters().weights().read().options()),
      part_(sum_), weights_of_(node.in_neighbours().size()),
      substitutes_(weights_of_.size()) {}

  caf::behavior behavior() override {
    return handlers_for<weighted_parameters>(
      [this](const weighted_parameters& x) { take(x); });
  }

  bool visit_state(state_visitor& visitor) override {
    swapping::visit_state(visitor);
    auto visit_mass = [&](const std::string& name, push_sum_mass& x) {
      visit_value(visitor, name + " x", x.x);
      visit_value(visitor, name + " y", x.y);
    };
    visit_value(visitor, "sum", sum_);
    visit_value(visitor, "weight", weight_);
    visit_mass("kept", kept_);
    visit_list(visitor, "received", received_, {}, visit_mass);
    visit_added(visitor, "substitutes", [&] {
      visit_value(visitor, "weights", weights_of_);
      for (size_t i = 0; i < substitutes_.size(); ++i) {
        visit_value(visitor, fmt::format("{} step", i),
                    substitutes_[i].last_step);
        visit_value(visitor, fmt::format("{} debt", i), substitutes_[i].debt);
      }
    });
    return true;
  }

private:
  /// The mass sent to a dropped neighbor is lost, and on a directed graph its
  /// senders cannot know. So its receivers substitute their own parameters for
  /// its messages, with its last weight, which keeps the sum of weights from
  /// decaying.
  struct substitute {
    /// Step of the neighbor's newest message.
    int64_t last_step = -1;
    /// Weight substituted for messages that may still arrive.
    double debt = 0;
  };

  void begin() override { count_as_one(); }

  /// Those who are gone took something with them, and those who begin bring
  /// more: everybody who lives counts as one again, with what it is at.
  bool edges_changed(const edge_changes& x) override {
    edge_changes::carry_or(weights_of_, x.in, 0.);
    edge_changes::carry_or(substitutes_, x.in, substitute{});
    for (auto& kept : substitutes_)
      kept.debt = 0;
    count_as_one();
    return true;
  }

  void count_as_one() {
    sum_.writable().copy_(context().parameters().weights().read());
    weight_ = 1;
  }

  bool needs_every_message() const override { return true; }

  void take(const weighted_parameters& x) {
    auto part = context().accept(x.stamp, x.weights);
    if (!part.defined())
      return;
    if (!(x.weight > 0) || !std::isfinite(x.weight)) {
      context().fail(error_code::mismatched_payload,
                     fmt::format("node {} received parameters of weight {} "
                                 "from node {}",
                                 context().id(), x.weight, x.stamp.source));
      return;
    }
    received_.push_back({std::move(part), x.weight});
    auto i = index_of(x.stamp.source);
    auto& from = substitutes_[i];
    // The substitutes for lost messages stay.
    for (auto k = from.last_step + 1;
         from.debt > 0 && k < std::min(x.stamp.step, context().steps_total());
         ++k)
      if (sends_in(k, i))
        from.debt = std::max(0., from.debt - substitute_weight(i));
    from.last_step = std::max(from.last_step, x.stamp.step);
    weights_of_[i] = x.weight;
  }

  bool sends_in(int64_t step, size_t index) {
    return context().swaps().schedule->due(
      step, context().in_neighbours()[index].id, context().id());
  }

  double substitute_weight(size_t index) const {
    return weights_of_[index] > 0 ? weights_of_[index]
                                  : push_sum_fraction(weights_of_.size());
  }

  /// Adds weight for dropped neighbors, and gradually removes it again for
  /// those whose messages were only delayed.
  void substitute_dropped() {
    auto weight = kept_.y;
    for (size_t i = 0; i < substitutes_.size(); ++i) {
      auto change = 0.;
      if (is_active(i))
        change = -std::min(substitutes_[i].debt, weight / 2);
      else if (sends_in(context().step(), i))
        change = substitute_weight(i);
      substitutes_[i].debt += change;
      weight += change;
    }
    if (weight != kept_.y)
      kept_ = {kept_.x.mul(weight / kept_.y), weight};
  }

  /// The local update, and the division of the sums.
  void prepare() override {
    const auto& from
      = steps_on_ratio_ ? context().parameters().weights().read() : sum_.read();
    auto next = sum_.target();
    context().optimizer().step(from, context().parameters().gradient().read(),
                               next);
    auto part = part_.target();
    kept_ = steps_on_ratio_
              ? push_sum_share_ratio(next, std::max(weight_, smallest_weight),
                                     receivers(), part)
              : push_sum_share({next, weight_}, receivers(), part);
    sum_.commit(std::move(next));
    part_.commit(std::move(part));
  }

  size_t receivers() {
    const auto& schedule = *context().swaps().schedule;
    return static_cast<size_t>(
      std::ranges::count_if(context().out_neighbours(), [&](node_id to) {
        return schedule.due(context().step(), context().id(), to);
      }));
  }

  void send_to(size_t index) override {
    send(index, weighted_parameters{{}, to_payload(kept_.x), kept_.y});
  }

  void update() override {
    substitute_dropped();
    auto& weights = context().parameters().weights();
    auto sum = sum_.target();
    auto quotient = weights.target();
    weight_ = push_sum_gather(kept_, received_, sum, quotient).y;
    sum_.commit(std::move(sum));
    weights.commit(std::move(quotient));
    received_.clear();
    kept_ = {};
  }

  /// Buffers count as much as the sums that came with them.
  void average_buffers(const at::Tensor& own, const heard_buffers& heard,
                       const at::Tensor& next) override {
    average_masses(own, kept_.y, heard.last, heard.fresh, weights_of_, next);
  }

  bool steps_on_ratio_;
  /// The node's sums x and y; its parameters are x/y.
  flat_buffer sum_;
  double weight_ = 1;
  /// What everybody gets, the node included.
  flat_buffer part_;
  push_sum_mass kept_;
  std::vector<push_sum_mass> received_;
  /// The weight in the last message of each in-neighbour.
  std::vector<double> weights_of_;
  std::vector<substitute> substitutes_;
};

class push_sum_recipe final : public protocol_recipe {
public:
  void describe(option_visitor& visitor) override {
    visitor.choice("step_on", options_.step_on, {"sum", "ratio"},
                   "what the local step is made on: the node's sum, as "
                   "published, or the ratio of its sums, which bears lost "
                   "messages and nodes of different speed");
  }

  std::unique_ptr<protocol> make(node_context& node) const override {
    return std::make_unique<push_sum_protocol>(node, options_);
  }

  used_settings uses(const swap_plan&) const override {
    return {.mixing = false, .buffers = true};
  }

  /// What is lost takes its part of the sums with it: gradients count for more
  /// or less than before from there on.
  bool bears_loss() const override { return options_.step_on == "ratio"; }

  round_cost cost(const node_setting& node) const override {
    return swap_cost(node, 1);
  }

private:
  push_sum_options options_;
};

} // namespace

std::unique_ptr<protocol_recipe> push_sum() {
  return std::make_unique<push_sum_recipe>();
}

} // namespace caps
