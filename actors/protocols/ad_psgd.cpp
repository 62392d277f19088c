#include "actors/protocols/ad_psgd.hpp"

#include "actors/node/payload_tensor.hpp"
#include "actors/protocols/deadline.hpp"
#include "actors/protocols/patience.hpp"
#include "messages/pairing.hpp"
#include "models/checkpoint/state_archive.hpp"
#include "models/consensus/averaging.hpp"
#include "models/optim/update.hpp"
#include "models/state_values.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

namespace caps {

namespace {

class ad_psgd_protocol final : public protocol {
public:
  ad_psgd_protocol(node_context& context, int64_t attempts)
    : context_(context), attempts_(attempts),
      deadline_(context, context.swaps().timeout) {
    for (const auto& x : context.in_neighbours())
      peers_.emplace_back(x.id, context.swaps());
  }

  caf::behavior behavior() override {
    return {
      [this](const gradient_ready&) {
        has_gradient_ = true;
        step_if_ready();
      },
      [this](const pair_request& x) { receive(x); },
      [this](const pair_answer& x) { receive(x); },
      [this](start_training) { begin_step(); },
      [this](deadline_tick) {
        if (deadline_.passed())
          ask_again();
      },
    };
  }

  std::vector<waiting> waits() const override {
    if (asked_ == no_node)
      return {};
    return {{asked_, "an answer to its request", since_}};
  }

  std::vector<metric_value> metrics() override {
    return {{"pairs_averaged", "", 0, static_cast<double>(averaged_)},
            {"pairs_refused", "", 0, static_cast<double>(refused_)}};
  }

  void stop_waiting_for(node_id gone) override {
    if (auto x = find(gone))
      x->finished = true;
    if (asked_ == gone)
      end_request();
  }

  /// What was asked of those who are gone, and by them, is void.
  bool neighbours_changed(const edge_changes& x) override {
    const auto& now = context_.in_neighbours();
    edge_changes::carry(peers_, x.in, [&](size_t i) {
      return peer{now[i].id, context_.swaps()};
    });
    if (asked_ != no_node) {
      auto asked = find(asked_);
      if (asked == nullptr || !asked->is_asked)
        end_request();
    }
    return true;
  }

  bool visit_state(state_visitor& visitor) override {
    visit_nested(visitor, "deadline", deadline_);
    visit_value(visitor, "asked", asked_);
    visit_value(visitor, "number", number_);
    visit_value(visitor, "since", since_);
    visit_value(visitor, "tries", tries_);
    visit_value(visitor, "silences", silences_);
    visit_value(visitor, "has_gradient", has_gradient_);
    visit_value(visitor, "averaged", averaged_);
    visit_value(visitor, "refused", refused_);
    for (auto& x : peers_) {
      visitor.enter(fmt::format("peer {}", x.id));
      x.worth.visit_state(visitor);
      visit_value(visitor, "is_asked", x.is_asked);
      visit_value(visitor, "finished", x.finished);
      visit_added(visitor, "liveness",
                  [&] { visit_value(visitor, "given_up", x.given_up); });
      visit_value(visitor, "waits", x.waits);
      context_.visit_as_sent(visitor, "request", x.request);
      context_.visit_as_sent(visitor, "answer", x.answer);
      visitor.leave();
    }
    return true;
  }

private:
  /// Number of a request without parameters, which only asks for an answer.
  static constexpr uint64_t probe_number = 0;

  struct peer {
    peer(node_id x, const swap_plan& swaps) : id(x), worth(swaps) {}

    node_id id;
    /// How long its answers take.
    patience worth;
    /// This node waits for its answer.
    bool is_asked = false;
    /// It answers no more.
    bool finished = false;
    /// It timed out, and is only probed until it answers again.
    bool given_up = false;
    /// Its request waits until this node need not wait any more.
    bool waits = false;
    /// The request that waits.
    pair_request request;
    /// What its newest request was answered with, in case that is lost.
    pair_answer answer;
  };

  peer* find(node_id id) {
    auto i = std::ranges::find(peers_, id, &peer::id);
    return i == peers_.end() ? nullptr : &*i;
  }

  peer* sender_of(const message_stamp& stamp) {
    auto result = find(stamp.source);
    if (result == nullptr)
      context_.fail(error_code::unknown_sender,
                    fmt::format("node {} received a message from node {}, "
                                "which is no neighbour of it",
                                context_.id(), stamp.source));
    return result;
  }

  // -- asking -----------------------------------------------------------------

  void begin_step() {
    tries_ = 0;
    context_.compute();
    pair_request probe;
    probe.number = probe_number;
    for (const auto& x : peers_)
      if (x.given_up && !x.finished)
        context_.send(x.id, probe);
    ask();
  }

  /// One of those who answer, at random.
  void ask() {
    std::vector<peer*> known;
    for (auto& x : peers_)
      if (!x.finished && !x.given_up)
        known.push_back(&x);
    if (known.empty())
      return;
    auto& to = *known[context_.stream().below(known.size())];
    to.is_asked = true;
    asked_ = to.id;
    ++number_;
    ++tries_;
    silences_ = 0;
    since_ = context_.now();
    auto usual = to.worth.limit({});
    deadline_.arm(std::min(usual + usual / 2, context_.swaps().timeout));
    send_request();
  }

  void send_request() {
    pair_request x;
    x.number = number_;
    x.weights = context_.lend_weights();
    x.buffers = lend_buffers();
    context_.send(asked_, std::move(x));
  }

  void receive(const pair_answer& x) {
    auto from = sender_of(x.stamp);
    if (from == nullptr)
      return;
    if (x.outcome == pair_outcome::finished)
      from->finished = true;
    else if (std::exchange(from->given_up, false))
      context_.note(fmt::format("node {} hears from node {} again",
                                context_.id(), from->id));
    auto is_due
      = asked_ == from->id
        && (x.number == number_ || x.outcome == pair_outcome::finished);
    if (!is_due)
      return;
    from->worth.came(context_.now() - since_);
    if (x.outcome == pair_outcome::averaged) {
      ++averaged_;
      if (!take_over(x))
        return;
    } else {
      ++refused_;
    }
    auto again = x.outcome != pair_outcome::averaged && tries_ < attempts_;
    end_request(again);
  }

  /// The mean is this node's, too.
  bool take_over(const pair_answer& x) {
    auto weights = context_.accept(x.stamp, x.weights);
    if (!weights.defined())
      return false;
    auto& own = context_.parameters();
    own.weights().adopt(std::move(weights));
    if (!context_.averages_buffers())
      return true;
    auto buffers
      = context_.accept(x.stamp, x.buffers, own.layout().buffer_numel());
    if (!buffers.defined())
      return false;
    own.buffers().adopt(std::move(buffers));
    return true;
  }

  /// Nothing is waited for any more. Those who were made to wait are answered,
  /// and then another one is asked, if it is to be.
  void end_request(bool again = false) {
    if (auto x = find(asked_))
      x->is_asked = false;
    asked_ = no_node;
    deadline_.disarm();
    for (auto& x : peers_)
      if (std::exchange(x.waits, false))
        average_with(x, std::exchange(x.request, {}));
    if (again)
      ask();
    step_if_ready();
  }

  void ask_again() {
    context_.count_missed(asked_);
    const auto& plan = context_.swaps();
    // An adaptive deadline that was too short says nothing yet.
    auto counts = deadline_.arm_again(plan.timeout);
    if (!counts || ++silences_ <= plan.missed_max) {
      send_request();
      return;
    }
    context_.degrade(fmt::format("node {} asks node {} no more: it has not "
                                 "answered for {:.3f} s",
                                 context_.id(), asked_,
                                 to_seconds(context_.now() - since_)));
    find(asked_)->given_up = true;
    end_request();
  }

  // -- answering --------------------------------------------------------------

  void receive(const pair_request& x) {
    auto from = sender_of(x.stamp);
    if (from != nullptr && x.number == probe_number) {
      pair_answer alive;
      alive.outcome = pair_outcome::busy;
      context_.send(from->id, std::move(alive));
      return;
    }
    if (from == nullptr || x.number < from->answer.number
        || (from->waits && x.number <= from->request.number))
      return;
    // Who asks is there.
    from->finished = false;
    if (x.number == from->answer.number) {
      context_.send(from->id, from->answer);
    } else if (asked_ == no_node) {
      average_with(*from, x);
    } else if (from->id < context_.id()) {
      from->waits = true;
      from->request = x;
    } else {
      pair_answer busy;
      busy.number = x.number;
      busy.outcome = pair_outcome::busy;
      answer(*from, std::move(busy));
    }
  }

  void average_with(peer& from, const pair_request& x) {
    auto weights = context_.accept(x.stamp, x.weights);
    if (!weights.defined())
      return;
    auto& own = context_.parameters();
    average_both(own.weights(), weights);
    pair_answer mean;
    mean.number = x.number;
    if (context_.averages_buffers()) {
      auto buffers
        = context_.accept(x.stamp, x.buffers, own.layout().buffer_numel());
      if (!buffers.defined())
        return;
      average_both(own.buffers(), buffers);
    }
    mean.weights = context_.lend_weights();
    mean.buffers = lend_buffers();
    ++averaged_;
    answer(from, std::move(mean));
  }

  static void average_both(flat_buffer& own, const at::Tensor& other) {
    own.renew([&](const at::Tensor& next) {
      average_uniformly(own.read(), std::array{other}, next);
    });
  }

  void answer(peer& to, pair_answer x) {
    to.answer = x;
    context_.send(to.id, std::move(x));
  }

  tensor_payload lend_buffers() {
    return context_.averages_buffers()
             ? to_payload(context_.parameters().buffers().read())
             : tensor_payload{};
  }

  // -- updates ----------------------------------------------------------------

  void step_if_ready() {
    if (!has_gradient_ || asked_ != no_node)
      return;
    has_gradient_ = false;
    auto& own = context_.parameters();
    caps::update(context_.optimizer(), own.weights(), own.gradient().read());
    if (context_.step() + 1 == context_.steps_total())
      say_goodbye();
    if (context_.finish_step())
      begin_step();
  }

  /// Who has finished hears nothing any more.
  void say_goodbye() {
    pair_answer last;
    last.outcome = pair_outcome::finished;
    for (auto to : context_.out_neighbours())
      context_.send(to, last);
  }

  node_context& context_;
  int64_t attempts_;
  deadline deadline_;
  std::vector<peer> peers_;
  /// Whose answer is waited for; nobody's.
  node_id asked_ = no_node;
  uint64_t number_ = 0;
  node_context::duration since_{0};
  /// Partners asked in this step, and how often the last in vain.
  int64_t tries_ = 0;
  int64_t silences_ = 0;
  bool has_gradient_ = false;
  int64_t averaged_ = 0;
  int64_t refused_ = 0;
};

class ad_psgd_recipe final : public protocol_recipe {
public:
  void describe(option_visitor& visitor) override {
    visitor.integer(
      "attempts", attempts_, {.min = 1, .max = 100},
      "neighbours that a node asks in a step, one after the other "
      "while they are busy");
  }

  used_settings uses(const swap_plan&) const override {
    return {.mixing = false, .swaps = false, .buffers = true};
  }

  std::vector<communication_mode> modes() const override {
    return {communication_mode::async};
  }

  /// A request, or its answer, would be waited for.
  bool bears_loss() const override { return false; }

  std::unique_ptr<protocol> make(node_context& node) const override {
    return std::make_unique<ad_psgd_protocol>(node, attempts_);
  }

  round_cost cost(const node_setting& node) const override {
    // Each asks, and is asked as often on average.
    if (node.out_neighbours.empty())
      return {};
    return {.steps = 1, .messages = 2, .vectors = 2};
  }

  void check(const node_setting& node) const override {
    if (node.directed)
      throw input_error("ad_psgd averages both ways, but the edges of this "
                        "topology lead one way");
  }

private:
  int64_t attempts_ = 1;
};

} // namespace

std::unique_ptr<protocol_recipe> ad_psgd() {
  return std::make_unique<ad_psgd_recipe>();
}

} // namespace caps
