#include "actors/protocols/gossip/push_sum.hpp"

#include "actors/node/payload_tensor.hpp"
#include "actors/protocols/base/peer_protocol.hpp"
#include "actors/protocols/gossip/push_sum_account.hpp"
#include "messages/membership.hpp"
#include "models/rules/averaging.hpp"
#include "models/rules/push_sum.hpp"
#include "models/tensor/state_values.hpp"

#include <caf/message_handler.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <utility>

namespace caps {

namespace {

/// Lower bound on y when stepping on z. Otherwise y would decay to zero once
/// all in-neighbors have finished.
constexpr double smallest_weight = 1e-6;

/// A step on x moves the parameters 1/y times as far; warn below this y.
constexpr double unstable_weight = 0.01;

/// A removed edge gets substitutes for at most this many missed messages. More
/// would overestimate the lost weight, which decays with each of them.
constexpr double missed_messages_max = 2;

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
      part_(sum_) {}

  caf::behavior behavior() override {
    return caf::message_handler{[this](const running_sum& x) { take(x); }}
      .or_else(handlers_for<weighted_parameters>(
        [this](const weighted_parameters& x) { take(x); }));
  }

  bool visit_state(state_visitor& visitor) override {
    peer_protocol::visit_state(visitor);
    visit_value(visitor, "kept x", kept_.x);
    visit_value(visitor, "kept y", kept_.y);
    visit_mass(visitor);
    return true;
  }

  void visit_retained_state(state_visitor& visitor) override {
    if (kept_.x.defined()) { // the other shares of this step have been sent
      sum_.writable().copy_(kept_.x);
      weight_ = std::exchange(kept_, {}).y;
    }
    visit_mass(visitor);
  }

private:
  /// A current or former in-neighbor.
  struct sender {
    push_sum_account account;
    /// `running_sum::since_view` of the sums that the account continues; -1 if
    /// unknown.
    int64_t since_view = 0;
    /// Sequence numbers of its newest message and its newest running sum.
    uint64_t newest = 0;
    uint64_t newest_sum = 0;
    /// Step and weight of its last message.
    int64_t last_step = -1;
    double last_weight = 0;
    /// Weight of the messages missed since then without a substitute.
    double missed_weight = 0;
    /// Whether a message has arrived for the current update.
    bool is_fresh = false;
  };

  void visit_mass(state_visitor& visitor) {
    visit_value(visitor, "sum", sum_);
    visit_value(visitor, "weight", weight_);
    visit_value(visitor, "since_view", since_view_);
    visit_map(visitor, "sent", sent_,
              [&](mass_sum& x) { visit_value(visitor, "sum", x); });
    visit_map(visitor, "senders", senders_, [&](sender& x) {
      x.account.visit_state(visitor);
      visit_value(visitor, "since_view", x.since_view);
      visit_value(visitor, "newest", x.newest);
      visit_value(visitor, "newest_sum", x.newest_sum);
      visit_value(visitor, "last_step", x.last_step);
      visit_value(visitor, "last_weight", x.last_weight);
      visit_value(visitor, "missed_weight", x.missed_weight);
    });
  }

  /// A node without retained mass adds its parameters with y = 1.
  void begin() override {
    auto view = context().view().value_or(0);
    auto& weights = context().parameters().weights();
    if (weight_ > 0) {
      weights.writable().copy_(sum_.read().div(weight_));
    } else {
      sum_.writable().copy_(weights.read());
      weight_ = 1;
      since_view_ = view;
    }
    if (view > 0)
      send_running_sums();
  }

  bool edges_changed(const edge_changes& x) override {
    for (auto& [id, from] : senders_)
      if (auto i = index_of(id); i == x.in.size() || !x.in[i])
        substitute(from, std::exchange(from.missed_weight, 0));
    send_running_sums();
    return true;
  }

  /// Includes former neighbors, since their edge may never return.
  void send_running_sums() {
    for (auto id : context().out_neighbors())
      sent_.try_emplace(id);
    for (const auto& [id, sum] : sent_) {
      auto numerator = sum.x.defined() ? to_payload(sum.x) : tensor_payload{};
      context().send(id, running_sum{{}, numerator, sum.y, since_view_});
    }
  }

  bool needs_every_message() const override { return true; }

  sender& sender_of(node_id id) {
    auto [i, is_new] = senders_.try_emplace(id);
    // An earlier incarnation of this node may have received mass from it.
    if (is_new && since_view_ > 0)
      i->second.since_view = -1;
    return i->second;
  }

  void reject(const message_stamp& stamp, const std::string& what) {
    context().fail(error_code::mismatched_payload,
                   fmt::format("node {} received {} from node {}",
                               context().id(), what, stamp.source));
  }

  void take(const weighted_parameters& x) {
    push_sum_mass part{context().accept(x.stamp, x.weights), x.weight};
    if (!part.x.defined())
      return;
    if (!(x.weight > 0) || !std::isfinite(x.weight)) {
      reject(x.stamp, fmt::format("invalid push-sum weight {}", x.weight));
      return;
    }
    auto& from = sender_of(x.stamp.source);
    if (x.stamp.sequence > from.newest_sum) { // else that sum included it
      count_gap(from, x.stamp);
      if (context().view())
        from.account.count_received(part);
      // Of a burst of late messages, the update takes only the newest.
      if (std::exchange(from.is_fresh, true) && from.account.has_substitutes())
        from.account.add_late(std::exchange(received_.back(), std::move(part)));
      else
        received_.push_back(std::move(part));
    }
    from.account.mark_sender_alive();
    from.newest = std::max(from.newest, x.stamp.sequence);
    from.last_step = std::max(from.last_step, x.stamp.step);
    from.last_weight = x.weight;
    from.missed_weight = 0;
  }

  void take(const running_sum& x) {
    auto& from = sender_of(x.stamp.source);
    if (x.stamp.sequence <= from.newest)
      return; // overtaken; the next view brings another one
    const auto& like = sum_.read();
    auto sum = x.numerator.empty() ? at::Tensor{} : to_tensor(x.numerator);
    if ((sum.defined() && sum.sizes() != like.sizes()) || x.weight < 0
        || !std::isfinite(x.weight)) {
      reject(x.stamp, "an invalid running sum");
      return;
    }
    mass_sum sent;
    if (sum.defined())
      sent.add(sum.to(like.device()), x.weight);
    if (std::exchange(from.since_view, x.since_view) == x.since_view)
      from.account.reconcile(std::move(sent));
    else
      from.account.restart(std::move(sent));
    from.newest = from.newest_sum = x.stamp.sequence;
    from.last_step = x.stamp.step - 1;
  }

  /// Tells the account about messages that were due before this one.
  void count_gap(sender& from, const message_stamp& stamp) {
    auto end = std::min(stamp.step, context().steps_total());
    auto lost = 0.;
    for (auto k = from.last_step + 1; k < end; ++k)
      lost += sends_in(k, stamp.source) ? 1 : 0;
    if (lost > 0)
      from.account.count_gap(lost * expected_weight(from));
  }

  bool sends_in(int64_t step, node_id from) {
    return context().communication().schedule->due(step, from, context().id());
  }

  double expected_weight(const sender& from) const {
    return from.last_weight > 0
             ? from.last_weight
             : push_sum_fraction(context().in_neighbors().size());
  }

  /// The node's mass, without the shares that it has sent in this step.
  push_sum_mass own_mass() const {
    return kept_.x.defined() ? kept_ : push_sum_mass{sum_.read(), weight_};
  }

  void add_to_own_mass(mass_sum x) {
    if (!x.x.defined())
      return;
    auto own = own_mass();
    x.add(own.x, own.y);
    if (kept_.x.defined()) {
      kept_ = {x.x.to(own.x.scalar_type()), x.y};
    } else {
      sum_.writable().copy_(x.x);
      weight_ = x.y;
    }
  }

  /// Adds the node's own parameters with this weight in place of messages.
  void substitute(sender& from, double weight) {
    if (weight == 0)
      return;
    auto own = own_mass();
    mass_sum added;
    added.add(own.x, own.y, weight / own.y);
    from.account.substitute(added, weight_);
    add_to_own_mass(std::move(added));
  }

  /// The mass sent to a dropped neighbor does not return, and on a directed
  /// graph its senders cannot know. So its receivers substitute for its
  /// messages, which keeps the sum of weights from decaying.
  void substitute_missing() {
    for (size_t i = 0; i < context().in_neighbors().size(); ++i) {
      auto id = context().in_neighbors()[i].id;
      auto& from = sender_of(id);
      if (std::exchange(from.is_fresh, false)
          || !sends_in(context().step(), id))
        continue;
      auto weight = expected_weight(from);
      if (is_active(i))
        from.missed_weight
          = std::min(from.missed_weight + weight, missed_messages_max * weight);
      else
        substitute(from, weight);
    }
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
    if (context().view())
      sent_[context().out_neighbors()[index]].add(kept_.x, kept_.y);
  }

  void update() override {
    substitute_missing();
    for (auto& [id, from] : senders_)
      add_to_own_mass(from.account.take_installment(kept_.y / 2, weight_));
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
    std::vector<double> weights;
    for (const auto& x : context().in_neighbors())
      weights.push_back(sender_of(x.id).last_weight);
    average_masses(own, kept_.y, neighbor_buffers.last, neighbor_buffers.fresh,
                   weights, next);
  }

  bool steps_on_ratio_;
  /// Push-sum numerator x and weight y; the parameters are x/y. y is 0 until
  /// the node has mass.
  flat_buffer sum_;
  double weight_ = 0;
  /// The share of x for each receiver and for this node.
  flat_buffer part_;
  push_sum_mass kept_;
  std::vector<push_sum_mass> received_;
  std::map<node_id, sender> senders_;
  /// The running sum for each current or former out-neighbor, since the view
  /// `since_view_`. Empty if membership is fixed.
  std::map<node_id, mass_sum> sent_;
  int64_t since_view_ = 0;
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

  memory_cost memory(const node_setting& node) const override {
    // The numerator, and the part of it that is sent.
    return {4, 5 + static_cast<double>(node.in_neighbors.size())};
  }

private:
  push_sum_options options_;
};

} // namespace

std::unique_ptr<protocol_factory> push_sum() {
  return std::make_unique<push_sum_factory>();
}

} // namespace caps
