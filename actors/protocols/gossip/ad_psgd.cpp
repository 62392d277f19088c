#include "actors/protocols/gossip/ad_psgd.hpp"

#include "actors/node/payload_tensor.hpp"
#include "actors/protocols/base/adaptive_timeout.hpp"
#include "actors/protocols/base/deadline.hpp"
#include "messages/pairing.hpp"
#include "models/io/state_archive.hpp"
#include "models/optim/update.hpp"
#include "models/rules/averaging.hpp"
#include "models/tensor/state_values.hpp"

#include <fmt/format.h>

#include "actors/protocols/base/local_buffers.hpp"
#include <algorithm>
#include <array>
#include <utility>

namespace caps {

namespace {

class ad_psgd_protocol final : public protocol {
public:
  ad_psgd_protocol(node_context& context, int64_t attempts)
    : context_(context), attempts_(attempts),
      deadline_(context, context.communication().timeout) {
    for (const auto& x : context.in_neighbors())
      peers_.emplace_back(x.id, context.communication());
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
          retry_request();
      },
    };
  }

  std::vector<waiting> waits() const override {
    if (pending_peer_ == no_node)
      return {};
    return {{pending_peer_, "a reply to its averaging request", since_}};
  }

  std::vector<metric_value> metrics() override {
    return {{"pairs_averaged", "", 0, static_cast<double>(averaged_)},
            {"pairs_refused", "", 0, static_cast<double>(refused_)}};
  }

  void stop_waiting_for(node_id gone) override {
    if (auto x = find(gone))
      x->finished = true;
    if (pending_peer_ == gone)
      end_request();
  }

  /// Cancels pending requests to and from removed neighbors.
  bool neighbors_changed(const edge_changes& x) override {
    const auto& now = context_.in_neighbors();
    edge_changes::remap(peers_, x.in, [&](size_t i) {
      return peer{now[i].id, context_.communication()};
    });
    if (pending_peer_ != no_node) {
      auto asked = find(pending_peer_);
      if (asked == nullptr || !asked->reply_pending)
        end_request();
    }
    return true;
  }

  bool visit_state(state_visitor& visitor) override {
    visit_nested(visitor, "deadline", deadline_);
    visit_value(visitor, "asked", pending_peer_);
    visit_value(visitor, "number", number_);
    visit_value(visitor, "since", since_);
    visit_value(visitor, "tries", tries_);
    visit_value(visitor, "silences", timeouts_);
    visit_value(visitor, "has_gradient", has_gradient_);
    visit_value(visitor, "averaged", averaged_);
    visit_value(visitor, "refused", refused_);
    for (auto& x : peers_) {
      visitor.enter(fmt::format("peer {}", x.id));
      x.reply_timeout.visit_state(visitor);
      visit_value(visitor, "is_asked", x.reply_pending);
      visit_value(visitor, "finished", x.finished);
      visit_added(visitor, "liveness",
                  [&] { visit_value(visitor, "given_up", x.given_up); });
      visit_value(visitor, "waits", x.waits);
      context_.visit_serialized(visitor, "request", x.request);
      context_.visit_serialized(visitor, "answer", x.answer);
      visitor.leave();
    }
    return true;
  }

private:
  /// Number of a request without parameters, which only asks for an answer.
  static constexpr uint64_t probe_number = 0;

  struct peer {
    peer(node_id x, const exchange_plan& communication)
      : id(x), reply_timeout(communication) {}

    node_id id;
    /// Timeout estimated from this peer's reply latencies.
    adaptive_timeout reply_timeout;
    /// This node is waiting for the peer's reply.
    bool reply_pending = false;
    /// The peer has finished or is unresponsive.
    bool finished = false;
    /// It timed out, and is only probed until it answers again.
    bool given_up = false;
    /// The peer's request is queued until this node's own request completes.
    bool waits = false;
    /// The queued request.
    pair_request request;
    /// Reply to the peer's latest request, kept for retransmission.
    pair_answer answer;
  };

  peer* find(node_id id) {
    auto i = std::ranges::find(peers_, id, &peer::id);
    return i == peers_.end() ? nullptr : &*i;
  }

  peer* sender_of(const message_stamp& stamp) {
    auto result = find(stamp.source);
    if (result == nullptr)
      context_.fail(
        error_code::unknown_sender,
        fmt::format(
          "node {} received a message from node {}, which is not its neighbor",
          context_.id(), stamp.source));
    return result;
  }

  // -- requests ---------------------------------------------------------------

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

  /// Sends a request to a random active peer.
  void ask() {
    std::vector<peer*> known;
    for (auto& x : peers_)
      if (!x.finished && !x.given_up)
        known.push_back(&x);
    if (known.empty())
      return;
    auto& to = *known[context_.stream().below(known.size())];
    to.reply_pending = true;
    pending_peer_ = to.id;
    ++number_;
    ++tries_;
    timeouts_ = 0;
    since_ = context_.now();
    auto estimate = to.reply_timeout.limit({});
    deadline_.arm(
      std::min(estimate + estimate / 2, context_.communication().timeout));
    send_request();
  }

  void send_request() {
    pair_request x;
    x.number = number_;
    x.weights = context_.weights_payload();
    x.buffers = buffers_payload();
    context_.send(pending_peer_, std::move(x));
  }

  void receive(const pair_answer& x) {
    auto from = sender_of(x.stamp);
    if (from == nullptr)
      return;
    if (x.outcome == pair_outcome::finished)
      from->finished = true;
    else if (std::exchange(from->given_up, false))
      context_.note(fmt::format("node {}: node {} is responding again",
                                context_.id(), from->id));
    auto is_due
      = pending_peer_ == from->id
        && (x.number == number_ || x.outcome == pair_outcome::finished);
    if (!is_due)
      return;
    from->reply_timeout.add_sample(context_.now() - since_);
    if (x.outcome == pair_outcome::averaged) {
      ++averaged_;
      if (!adopt_average(x))
        return;
    } else {
      ++refused_;
    }
    auto again = x.outcome != pair_outcome::averaged && tries_ < attempts_;
    end_request(again);
  }

  /// Replaces the local parameters and buffers with the average in the reply.
  bool adopt_average(const pair_answer& x) {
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
    average_shared_buffers(
      own, [&](flat_buffer& target) { target.adopt(std::move(buffers)); });
    return true;
  }

  /// Completes the pending request and serves the queued ones. Sends a new
  /// request if `again` is set.
  void end_request(bool again = false) {
    if (auto x = find(pending_peer_))
      x->reply_pending = false;
    pending_peer_ = no_node;
    deadline_.disarm();
    for (auto& x : peers_)
      if (std::exchange(x.waits, false))
        average_with(x, std::exchange(x.request, {}));
    if (again)
      ask();
    step_if_ready();
  }

  void retry_request() {
    context_.count_missed(pending_peer_);
    const auto& plan = context_.communication();
    // Only full-length timeouts count toward the retry limit.
    auto counts = deadline_.arm_with_backoff(plan.timeout);
    if (!counts || ++timeouts_ <= plan.missed_max) {
      send_request();
      return;
    }
    context_.degrade(fmt::format(
      "node {} stops sending requests to node {}: no reply for {:.3f} s",
      context_.id(), pending_peer_, to_seconds(context_.now() - since_)));
    find(pending_peer_)->given_up = true;
    end_request();
  }

  // -- replies ----------------------------------------------------------------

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
    // A request proves that the peer is active.
    from->finished = false;
    if (x.number == from->answer.number) {
      context_.send(from->id, from->answer);
    } else if (pending_peer_ == no_node) {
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
      average_shared_buffers(
        own, [&](flat_buffer& target) { average_both(target, buffers); });
    }
    mean.weights = context_.weights_payload();
    mean.buffers = buffers_payload();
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

  tensor_payload buffers_payload() {
    return context_.averages_buffers()
             ? to_payload(context_.parameters().buffers().read())
             : tensor_payload{};
  }

  // -- updates ----------------------------------------------------------------

  void step_if_ready() {
    if (!has_gradient_ || pending_peer_ != no_node)
      return;
    has_gradient_ = false;
    auto& own = context_.parameters();
    caps::update(context_.optimizer(), own.weights(), own.gradient().read());
    if (context_.step() + 1 == context_.steps_total())
      announce_finished();
    if (context_.finish_step())
      begin_step();
  }

  /// Notifies the neighbors, because a finished node no longer replies.
  void announce_finished() {
    pair_answer last;
    last.outcome = pair_outcome::finished;
    for (auto to : context_.out_neighbors())
      context_.send(to, last);
  }

  node_context& context_;
  int64_t attempts_;
  deadline deadline_;
  std::vector<peer> peers_;
  /// Target of the pending request, or `no_node`.
  node_id pending_peer_ = no_node;
  uint64_t number_ = 0;
  node_context::duration since_{0};
  /// Requests in this step, and timeouts of the latest request.
  int64_t tries_ = 0;
  int64_t timeouts_ = 0;
  bool has_gradient_ = false;
  int64_t averaged_ = 0;
  int64_t refused_ = 0;
};

class ad_psgd_factory final : public protocol_factory {
public:
  void describe(option_visitor& visitor) override {
    visitor.integer("attempts", attempts_, {.min = 1, .max = 100},
                    "maximum averaging requests per step; a node retries when "
                    "the chosen neighbor is busy");
  }

  used_settings uses(const exchange_plan&) const override {
    return {.mixing = false, .communication = false, .buffers = true};
  }

  std::vector<communication_mode> modes() const override {
    return {communication_mode::async};
  }

  /// A dropped request or reply stalls the requester.
  bool tolerates_drops() const override { return false; }

  std::unique_ptr<protocol> make(node_context& node) const override {
    return std::make_unique<ad_psgd_protocol>(node, attempts_);
  }

  round_cost cost(const node_setting& node) const override {
    // On average, a node sends one request and one reply per step.
    if (node.out_neighbors.empty())
      return {};
    return {.steps = 1, .messages = 2, .vectors = 2};
  }

  memory_cost memory(const node_setting&) const override {
    // A gradient is computed on a version that averaging has since replaced,
    // and another version is in the exchange.
    return {4, 4};
  }

  void check(const node_setting& node) const override {
    if (node.directed)
      throw input_error(
        "ad_psgd requires an undirected topology, but this one is directed");
  }

private:
  int64_t attempts_ = 1;
};

} // namespace

std::unique_ptr<protocol_factory> ad_psgd() {
  return std::make_unique<ad_psgd_factory>();
}

} // namespace caps
