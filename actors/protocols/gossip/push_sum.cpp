#include "actors/protocols/gossip/push_sum.hpp"

#include "actors/node/payload_tensor.hpp"
#include "actors/protocols/base/peer_protocol.hpp"
#include "models/consensus/averaging.hpp"
#include "models/consensus/push_sum.hpp"
#include "models/io/state_archive.hpp"
#include "models/tensor/state_values.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

namespace caps {

namespace {

/// Lower bound on y when stepping on z. Otherwise y would decay to zero once
/// all in-neighbors have finished.
constexpr double smallest_weight = 1e-6;

/// A step on x moves the parameters 1/y times as far; warn below this y.
constexpr double unstable_weight = 0.01;

struct push_sum_options {
  std::string step_on = "sum";
};

class push_sum_protocol final : public peer_protocol {
public:
  push_sum_protocol(node_context& node, const push_sum_options& options)
    : peer_protocol(node, exchange_order::exchange_within_update),
      steps_on_ratio_(options.step_on == "ratio"),
      sum_(node.parameters().weights().read().numel(),
           node.parameters().weights().read().options()),
      part_(sum_), neighbor_masses_(node.in_neighbors().size()),
      substitutes_(neighbor_masses_.size()) {}

  caf::behavior behavior() override {
    return handlers_for<weighted_parameters>(
      [this](const weighted_parameters& x) { take(x); });
  }

  bool visit_state(state_visitor& visitor) override {
    peer_protocol::visit_state(visitor);
    auto visit_mass = [&](const std::string& name, push_sum_mass& x) {
      visit_value(visitor, name + " x", x.x);
      visit_value(visitor, name + " y", x.y);
    };
    visit_value(visitor, "sum", sum_);
    visit_value(visitor, "weight", weight_);
    visit_mass("kept", kept_);
    visit_list(visitor, "received", received_, {}, visit_mass);
    visit_added(visitor, "substitutes", [&] {
      visit_value(visitor, "weights", neighbor_masses_);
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

  void begin() override { reset_mass(); }

  /// A membership change alters the total mass, so each node restarts from its
  /// current parameters with y = 1.
  bool edges_changed(const edge_changes& x) override {
    edge_changes::remap_or(neighbor_masses_, x.in, 0.);
    edge_changes::remap_or(substitutes_, x.in, substitute{});
    for (auto& kept : substitutes_)
      kept.debt = 0;
    reset_mass();
    return true;
  }

  void reset_mass() {
    sum_.writable().copy_(context().parameters().weights().read());
    weight_ = 1;
  }

  bool needs_every_message() const override { return true; }

  void take(const weighted_parameters& x) {
    auto part = context().accept(x.stamp, x.weights);
    if (!part.defined())
      return;
    if (!(x.weight > 0) || !std::isfinite(x.weight)) {
      context().fail(
        error_code::mismatched_payload,
        fmt::format("node {} received invalid push-sum weight {} from node {}",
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
    neighbor_masses_[i] = x.weight;
  }

  bool sends_in(int64_t step, size_t index) {
    return context().communication().schedule->due(
      step, context().in_neighbors()[index].id, context().id());
  }

  double substitute_weight(size_t index) const {
    return neighbor_masses_[index] > 0
             ? neighbor_masses_[index]
             : push_sum_fraction(neighbor_masses_.size());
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

  /// Takes the local step and splits the mass.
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
    const auto& schedule = *context().communication().schedule;
    return static_cast<size_t>(
      std::ranges::count_if(context().out_neighbors(), [&](node_id to) {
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
    auto was_stable = weight_ >= unstable_weight;
    weight_ = push_sum_gather(kept_, received_, sum, quotient).y;
    if (!steps_on_ratio_ && was_stable && weight_ < unstable_weight)
      context().note(
        fmt::format("a push-sum weight fell below {}, which amplifies the "
                    "learning rate by its inverse; with lost or late messages, "
                    "set protocol.step_on = \"ratio\"",
                    unstable_weight));
    sum_.commit(std::move(sum));
    weights.commit(std::move(quotient));
    received_.clear();
    kept_ = {};
  }

  /// Weights each neighbor's buffers by the mass that arrived with them.
  void average_buffers(const at::Tensor& own,
                       const received_buffers& neighbor_buffers,
                       const at::Tensor& next) override {
    average_masses(own, kept_.y, neighbor_buffers.last, neighbor_buffers.fresh,
                   neighbor_masses_, next);
  }

  bool steps_on_ratio_;
  /// Push-sum numerator x and weight y; the parameters are x/y.
  flat_buffer sum_;
  double weight_ = 1;
  /// The share of x for each receiver and for this node.
  flat_buffer part_;
  push_sum_mass kept_;
  std::vector<push_sum_mass> received_;
  /// The weight in the last message of each in-neighbor.
  std::vector<double> neighbor_masses_;
  std::vector<substitute> substitutes_;
};

class push_sum_factory final : public protocol_factory {
public:
  void describe(option_visitor& visitor) override {
    visitor.choice("step_on", options_.step_on, {"sum", "ratio"},
                   "variable that the local step updates: the numerator x "
                   "(sum, as published), or x/y (ratio), which tolerates "
                   "dropped messages and stragglers");
  }

  std::unique_ptr<protocol> make(node_context& node) const override {
    return std::make_unique<push_sum_protocol>(node, options_);
  }

  used_settings uses(const exchange_plan&) const override {
    return {.mixing = false, .buffers = true};
  }

  /// Dropped mass permanently rescales steps taken on the numerator.
  bool tolerates_drops() const override { return options_.step_on == "ratio"; }

  round_cost cost(const node_setting& node) const override {
    return exchange_cost(node, 1);
  }

private:
  push_sum_options options_;
};

} // namespace

std::unique_ptr<protocol_factory> push_sum() {
  return std::make_unique<push_sum_factory>();
}

} // namespace caps
