// Stochastic gradient push (SGP: Assran et al. 2019), a decentralized SGD for
// directed graphs. Each node holds a "mass": a vector x and a scalar weight y.
// In each step, it splits both equally among itself and its out-neighbors, and
// sums what it receives. Its parameters are x/y. Dividing by y corrects for
// nodes that receive more than others, so no doubly stochastic mixing matrix
// is needed.
//
// With elastic membership, nodes exchange running sums at every view change,
// which recover the mass of lost messages; see `push_sum_account`. A view is a
// numbered list of the live nodes; each membership change starts a new one.
//
// Cost of each message to a neighbor: one parameter-sized vector.

#include "actors/protocols/presets/built_in_factories.hpp"

#include "actors/protocols/gossip/push_sum_account.hpp"
#include "actors/protocols/groups/neighbors/mixing.hpp"
#include "actors/protocols/groups/neighbors/neighbor_group.hpp"
#include "actors/protocols/presets/role_protocol.hpp"
#include "models/rules/push_sum.hpp"
#include "models/tensor/state_values.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <limits>
#include <map>
#include <optional>
#include <utility>

namespace caps {

namespace {

/// Lower bound on y with `step_on = "ratio"`. Otherwise y would decay to zero
/// once all in-neighbors have finished.
constexpr double smallest_weight = 1e-6;

/// A step on x moves the parameters 1/y times as far; warn below this y.
constexpr double unstable_weight = 0.01;

/// A removed edge gets substitutes for at most this many missed messages. More
/// would overestimate the lost weight, which decays with each of them.
constexpr double missed_messages_max = 2;

/// The part of its mass that a node pushes to each receiver in one step.
struct mass_share {
  /// The numerator, [P].
  at::Tensor x;
  /// The weight; above 0.
  double y = 0;
  /// The sender's membership view; unset for view 0.
  std::optional<int64_t> view{};
};
CAPS_MESSAGE(mass_share, x, y, view)

/// The sum of all shares that were sent on an edge. In each new view, it tells
/// the receiver how much mass was lost.
struct running_sum {
  /// The sum of the weights.
  double y = 0;
  /// The sum covers the views from `since_view` up to, but not including,
  /// `view`.
  int64_t view = 0;
  int64_t since_view = 0;
  /// The sum of the numerators, float64 [P]; unset if there are none.
  std::optional<at::Tensor> x{};
};
CAPS_MESSAGE(running_sum, y, view, since_view, x)

struct push_sum_protocol : neighbor_protocol {
  push_sum_protocol() : neighbor_protocol("push_sum") {}

  void options(option_visitor& visitor) override {
    visitor.choice(
      "step_on", step_on, {"sum", "ratio"},
      "where the local step is applied, given that a node's parameters are the "
      "push-sum numerator x divided by the weight y: to x (sum, as published), "
      "or to x/y (ratio), which tolerates dropped messages and stragglers");
  }

  used_settings uses(const exchange_plan&) const override {
    return {.mixing = false, .buffers = true};
  }

  /// Dropped mass permanently rescales steps taken on the numerator.
  bool tolerates_drops() const override { return step_on == "ratio"; }

  memory_cost memory(const node_setting& node) const override {
    // In model-sized vectors: the parameters, the gradient, the numerator, and
    // the part of it that is sent.
    return {4, 5 + static_cast<double>(node.in_neighbors.size())};
  }

  std::optional<objective_traits>
  objective(const node_setting&) const override {
    return objective_traits{.parameters = step_on == "ratio"
                                            ? graph_factor::push_sum_weight
                                            : graph_factor::none,
                            .favors_fast_nodes = true};
  }

  bool elastic_membership() const override { return true; }
  bool data_independent() const override { return true; }
  bool uniform_rounds() const override { return true; }

  std::string step_on = "sum";
};

/// `push` and `update` are the published algorithm. The rest keeps the total
/// mass intact when messages are late or lost, or nodes leave.
class push_sum_peer final : public role {
public:
  push_sum_peer(node_context& context, const push_sum_protocol& method)
    : role(context, method.name()), steps_on_ratio_(method.step_on == "ratio"),
      neighbors_(*this, {.fields = {{field_like(&mass_share::x, weights())}},
                         .delivers_overtaken = true,
                         .mixes_buffers = false}),
      sum_(weights().numel(), weights().options()), part_(sum_) {
    declare<&push_sum_peer::push, &push_sum_peer::update>();
    on<running_sum>(&push_sum_peer::take_running_sum,
                    {.fields = {{field_with_shape(
                       &running_sum::x, {weights().numel()}, at::kDouble)}}});
    declared_state().add_visited(
      "mass", std::bind_front(&push_sum_peer::visit_mass, this),
      {.retained = true});
    declared_state().show([this](state_inspector& inspector) {
      visit_value(inspector, "sum", sum_);
      visit_value(inspector, "weight", weight_);
    });
  }

  /// A restarted node continues with the mass that it has retained. Any other
  /// node starts with its parameters as x, and y = 1.
  void start() override {
    if (kept_.x.defined()) { // the other shares of its last step were sent
      sum_.writable().copy_(kept_.x);
      weight_ = std::exchange(kept_, {}).y;
    }
    if (weight_ > 0) {
      set_weights(sum_.read().div(weight_));
    } else {
      sum_.writable().copy_(weights());
      weight_ = 1;
      since_view_ = view();
    }
    if (view() > 0)
      send_running_sums();
    gradient(&push_sum_peer::push);
  }

  void enter_view(const edge_changes& changes) override {
    // Messages that are missing on a removed or reset edge will not arrive any
    // more, so substitute for them.
    for (auto& [id, from] : senders_)
      if (auto i = neighbors_.index_of(id);
          i == changes.in.size() || !changes.in[i])
        substitute(from, std::exchange(from.missed_weight, 0));
    send_running_sums();
  }

private:
  /// A current or former in-neighbor.
  struct sender {
    push_sum_account account;
    /// The `running_sum::since_view` of the sums that `account` follows; -1 if
    /// unknown. Another value means that the sender has started over.
    int64_t since_view = 0;
    /// The views of its newest message and its newest running sum. A sum
    /// includes the messages of all earlier views.
    int64_t newest = 0;
    int64_t newest_sum = 0;
    /// Step and weight of its last message.
    int64_t last_step = -1;
    double last_weight = 0;
    /// Weight of the messages missed since then without a substitute.
    double missed_weight = 0;
    /// Whether a message has arrived for the current update.
    bool is_fresh = false;
  };

  int64_t view() const { return node().view().value_or(0); }

  // -- the algorithm ----------------------------------------------------------

  /// Takes the local step, and splits the mass among the node and its
  /// receivers.
  void push() {
    // Count only the edges that are due in this step. A share for any other
    // edge would never be sent, and its mass would vanish.
    const auto& schedule = *node().communication().schedule;
    auto receivers = static_cast<size_t>(
      std::ranges::count_if(node().out_neighbors(), [&](node_id to) {
        return schedule.due(step(), node().id(), to);
      }));
    // Apply the gradient, which was computed at x/y, and split the result.
    auto next = sum_.target();
    node().optimizer().step(steps_on_ratio_ ? weights() : sum_.read(),
                            last_gradient(), next);
    auto part = part_.target();
    kept_ = steps_on_ratio_
              ? push_sum_share_ratio(next, std::max(weight_, smallest_weight),
                                     receivers, part)
              : push_sum_share({next, weight_}, receivers, part);
    sum_.commit(std::move(next));
    part_.commit(std::move(part));
    // Push one share to each receiver. With elastic membership, also add it to
    // the edge's running sum, from which a lost share can be recovered.
    mass_share share{kept_.x, kept_.y};
    if (view() > 0)
      share.view = view();
    neighbors_.exchange_each(
      [&](node_id to) {
        if (node().view())
          sent_[to].add(kept_.x, kept_.y);
        return share;
      },
      &push_sum_peer::update);
  }

  /// Sums the kept share and the received ones into the next parameters.
  void update(const gathered<mass_share>& exchanged) {
    std::vector<push_sum_mass> received;
    for (const auto& arrival : exchanged.received)
      take_share(arrival, received);
    // Average the model's buffers without push-sum. Weighting them by mass
    // would favor the data of nodes with a large y.
    neighbors_.mix_buffers([&](const auto& own, auto& theirs, auto& next) {
      average_received(node(), step(), own.clone(), theirs.last, theirs.fresh,
                       next);
    });
    // Make up for silent senders, and settle a part of the balance of those
    // that are back.
    substitute_missing();
    for (auto& [id, from] : senders_)
      add_to_own_mass(from.account.take_installment(kept_.y / 2, weight_));
    // Sum x and y, and divide them. Both have been mixed with the same weights,
    // so the quotient is a proper average.
    auto sum = sum_.target();
    auto was_stable = weight_ >= unstable_weight;
    node().parameters().weights().renew([&](const at::Tensor& quotient) {
      weight_ = push_sum_gather(kept_, received, sum, quotient).y;
    });
    sum_.commit(std::move(sum));
    kept_ = {};
    if (!steps_on_ratio_ && was_stable && weight_ < unstable_weight)
      node().warn(
        fmt::format("a push-sum weight fell below {}, which amplifies the "
                    "learning rate by its inverse; with lost or late messages, "
                    "set protocol.step_on = \"ratio\"",
                    unstable_weight));
    gradient(&push_sum_peer::push);
  }

  // -- accounting for lost and late mass --------------------------------------

  sender& sender_of(node_id id) {
    auto [i, is_new] = senders_.try_emplace(id);
    // An earlier incarnation of this node may have received mass from it.
    if (is_new && since_view_ > 0)
      i->second.since_view = -1;
    return i->second;
  }

  /// @throws error unless the field y is finite and at least `lowest`
  template <class M>
  static double weight_of(const incoming<M>& arrival, double lowest) {
    auto weight = arrival->y;
    if (!(weight >= lowest) || !std::isfinite(weight))
      throw error(fmt::format("node {} sent the invalid push-sum weight {}",
                              arrival.from, weight));
    return weight;
  }

  static void check_view(node_id from, int64_t number) {
    if (number < 0)
      throw error(
        fmt::format("node {} sent the invalid view {}", from, number));
  }

  /// Adds a message to `received`, or to its sender's account.
  void take_share(const incoming<mass_share>& arrival,
                  std::vector<push_sum_mass>& received) {
    push_sum_mass part{
      arrival->x,
      weight_of(arrival, std::numeric_limits<double>::denorm_min())};
    auto sent_in = arrival->view.value_or(0);
    check_view(arrival.from, sent_in);
    auto& from = sender_of(arrival.from);
    if (sent_in >= from.newest_sum) { // else that sum included it
      count_gap(from, arrival);
      if (node().view())
        from.account.count_received(part);
      // If several late messages arrive together, the update takes only the
      // newest.
      if (std::exchange(from.is_fresh, true) && from.account.has_substitutes())
        from.account.add_late(std::exchange(received.back(), part));
      else
        received.push_back(part);
    }
    from.account.mark_sender_alive();
    from.newest = std::max(from.newest, sent_in);
    from.last_step = std::max(from.last_step, arrival.step);
    from.last_weight = part.y;
    from.missed_weight = 0;
  }

  /// Sends each receiver its running sum. Former neighbors get one too, because
  /// their edge may never return.
  void send_running_sums() {
    for (auto id : node().out_neighbors())
      sent_.try_emplace(id);
    for (const auto& [id, sum] : sent_) {
      running_sum total{.y = sum.y, .view = view(), .since_view = since_view_};
      if (sum.x.defined())
        total.x = sum.x;
      send(id, total, {.outlives_edge = true});
    }
  }

  void take_running_sum(const incoming<running_sum>& sum) {
    auto& from = sender_of(sum.from);
    check_view(sum.from, sum->view);
    check_view(sum.from, sum->since_view);
    if (sum->view <= from.newest)
      return; // overtaken; the next view brings another one
    mass_sum sent;
    if (sum->x)
      sent.add(*sum->x, weight_of(sum, 0));
    // The two ends can compare their sums only if both count from the same
    // view.
    if (std::exchange(from.since_view, sum->since_view) == sum->since_view)
      from.account.reconcile(std::move(sent));
    else
      from.account.restart(std::move(sent));
    from.newest = from.newest_sum = sum->view;
    from.last_step = sum.step - 1;
  }

  /// Tells the account about messages that were due before this one.
  void count_gap(sender& from, const incoming<mass_share>& arrival) {
    auto end = std::min(arrival.step, node().steps_total());
    auto lost = 0.;
    for (auto k = from.last_step + 1; k < end; ++k)
      lost += sends_in(k, arrival.from) ? 1 : 0;
    if (lost > 0)
      from.account.count_gap(lost * expected_weight(from));
  }

  bool sends_in(int64_t number, node_id from) const {
    return node().communication().schedule->due(number, from, node().id());
  }

  double expected_weight(const sender& from) const {
    return from.last_weight > 0
             ? from.last_weight
             : push_sum_fraction(node().in_neighbors().size());
  }

  /// The node's mass, without the shares that it has sent in this step.
  push_sum_mass own_mass() const {
    return kept_.x.defined() ? kept_ : push_sum_mass{sum_.read(), weight_};
  }

  void add_to_own_mass(mass_sum mass) {
    if (!mass.x.defined())
      return;
    auto own = own_mass();
    mass.add(own.x, own.y);
    if (kept_.x.defined()) {
      kept_ = {mass.x.to(own.x.scalar_type()), mass.y};
    } else {
      sum_.writable().copy_(mass.x);
      weight_ = mass.y;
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

  /// Replaces the messages of in-neighbors that this node no longer waits for.
  /// Mass that is sent to such a silent node does not return, and on a directed
  /// graph its senders cannot notice. Its receivers therefore create substitute
  /// mass, which keeps the sum of the weights from decaying.
  void substitute_missing() {
    for (size_t i = 0; i < node().in_neighbors().size(); ++i) {
      auto id = node().in_neighbors()[i].id;
      auto& from = sender_of(id);
      if (std::exchange(from.is_fresh, false) || !sends_in(step(), id))
        continue;
      auto weight = expected_weight(from);
      if (neighbors_.is_active(i))
        from.missed_weight
          = std::min(from.missed_weight + weight, missed_messages_max * weight);
      else
        substitute(from, weight);
    }
  }

  void visit_mass(state_visitor& visitor) {
    visit_value(visitor, "sum", sum_);
    visit_value(visitor, "weight", weight_);
    visit_value(visitor, "kept x", kept_.x);
    visit_value(visitor, "kept y", kept_.y);
    visit_value(visitor, "since_view", since_view_);
    visit_map(visitor, "sent", sent_,
              [&](mass_sum& total) { visit_value(visitor, "sum", total); });
    visit_map(visitor, "senders", senders_, [&](sender& from) {
      from.account.visit_state(visitor);
      visit_value(visitor, "since_view", from.since_view);
      visit_value(visitor, "newest", from.newest);
      visit_value(visitor, "newest_sum", from.newest_sum);
      visit_value(visitor, "last_step", from.last_step);
      visit_value(visitor, "last_weight", from.last_weight);
      visit_value(visitor, "missed_weight", from.missed_weight);
    });
  }

  bool steps_on_ratio_;
  neighbor_group neighbors_;
  /// Push-sum numerator x and weight y; the parameters are x/y. y is 0 until
  /// the node has mass.
  flat_buffer sum_;
  double weight_ = 0;
  /// The share of x for each receiver and for this node.
  flat_buffer part_;
  push_sum_mass kept_;
  std::map<node_id, sender> senders_;
  /// The running sum for each current or former out-neighbor, since the view
  /// `since_view_`. Empty if membership is fixed.
  std::map<node_id, mass_sum> sent_;
  int64_t since_view_ = 0;
};

} // namespace

std::unique_ptr<protocol_factory> push_sum() {
  return make_protocol<push_sum_protocol, push_sum_peer>();
}

} // namespace caps
