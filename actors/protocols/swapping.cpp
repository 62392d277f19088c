#include "actors/protocols/swapping.hpp"

#include "actors/node/payload_tensor.hpp"
#include "models/checkpoint/state_archive.hpp"
#include "models/consensus/averaging.hpp"
#include "models/state_values.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <limits>

namespace caps {

swapping::swapping(node_context& context, swap_order order)
  : context_(context), order_(order),
    deadline_(context, context.swaps().timeout) {
  for (const auto& x : context.in_neighbours()) {
    inboxes_.push_back(
      {partner{x.id}, {}, -1, false, patience{context.swaps()}});
    mixing_.push_back(x.weight);
  }
}

std::vector<waiting> swapping::waits() const {
  std::vector<waiting> result;
  if (swapping_)
    for (const auto& x : inboxes_)
      if (missing(x))
        result.push_back(
          {x.from.id(), fmt::format("the message of step {}", context_.step()),
           deadline_.since()});
  return result;
}

void swapping::stop_waiting_for(node_id gone) {
  auto i = index_of(gone);
  if (i == inboxes_.size())
    return;
  inboxes_[i].gone = true;
  if (swapping_)
    proceed();
}

bool swapping::neighbours_changed(const edge_changes& x) {
  const auto& now = context_.in_neighbours();
  edge_changes::carry(inboxes_, x.in, [&](size_t i) {
    return inbox{partner{now[i].id}, {}, -1, false, patience{context_.swaps()}};
  });
  mixing_.clear();
  for (size_t i = 0; i < now.size(); ++i) {
    mixing_.push_back(now[i].weight);
    inboxes_[i].gone = false;
  }
  if (context_.averages_buffers())
    edge_changes::carry_or(heard_.last, x.in,
                           context_.parameters().buffers().read());
  // In async mode a view can remove the responder during a wait. The update
  // resumes from the timer, after the node has entered the view.
  if (swapping_ && !must_wait())
    deadline_.arm(node_context::duration::zero());
  return edges_changed(x);
}

bool swapping::visit_state(state_visitor& visitor) {
  visit_nested(visitor, "deadline", deadline_);
  visit_value(visitor, "swapping", swapping_);
  for (auto& x : inboxes_) {
    visitor.enter(fmt::format("from {}", x.from.id()));
    x.from.visit_state(visitor);
    visit_value(visitor, "newest", x.newest);
    visit_value(visitor, "gone", x.gone);
    x.worth.visit_state(visitor);
    visit_added(visitor, "liveness", [&] {
      x.silence.visit_state(visitor);
      visit_value(visitor, "dropped", x.dropped);
    });
    if (mode() == communication_mode::async) {
      visit_value(visitor, "reply_pending", x.reply_pending);
      visit_value(visitor, "closed", x.closed);
    }
    visit_list(visitor, "arrivals", x.arrivals, {},
               [&](const std::string& index, arrival& y) {
                 context_.visit_as_sent(visitor, index + " stamp", y.stamp);
                 context_.visit_as_sent(visitor, index, y.content);
                 if (context_.averages_buffers())
                   context_.visit_as_sent(visitor, index + " buffers",
                                          y.buffers);
               });
    visitor.leave();
  }
  if (context_.averages_buffers())
    visit_value(visitor, "buffers", heard_.last);
  if (context_.swaps().adapts) {
    visit_value(visitor, "computing_since", computing_since_);
    visit_value(visitor, "gradient_time", gradient_time_);
    visit_map(visitor, "ready", ready_, [&](node_context::duration& x) {
      visit_value(visitor, "at", x);
    });
  }
  return true;
}

const swapping::message_type* swapping::find_type(const caf::message& x) const {
  const auto& content = x.content();
  auto type = content.size() == 1 ? content.type(0).second : nullptr;
  if (type == nullptr)
    return nullptr;
  auto i = std::ranges::find_if(
    types_, [type](const message_type& y) { return *y.type == *type; });
  return i != types_.end() ? &*i : nullptr;
}

bool swapping::on_gradient(const gradient_ready& x) {
  observe(x);
  take_gradient();
  return true;
}

bool swapping::keep(caf::message& x) {
  auto kind = find_type(x);
  if (kind != nullptr)
    kind->receive(x);
  return kind != nullptr;
}

caf::behavior swapping::handlers() {
  return {
    [this](const start_training& x) {
      begins_among_others_ = x.elapsed > 0 || context_.step() > 0;
      start();
    },
    [this](const exchange_request& x) { on_request(x); },
    [this](const exchange_reply& x) { on_reply(x); },
    [this](const exchange_closed& x) { on_closed(x); },
    [this](deadline_tick) {
      if (deadline_.passed())
        give_up_waiting();
    },
  };
}

caf::behavior
swapping::handlers_for_parameters(std::vector<at::Tensor>& received) {
  return handlers_for<parameters>(
    [this, &received](const parameters& x) { store_parameters(x, received); });
}

void swapping::store_parameters(const parameters& x,
                                std::vector<at::Tensor>& received) {
  auto weights = context_.accept(x.stamp, x.weights);
  if (weights.defined())
    received.at(index_of(x.stamp.source)) = std::move(weights);
}

double swapping::active_self_weight() const {
  auto result = context_.self_weight();
  for (size_t i = 0; i < mixing_.size(); ++i)
    if (!is_active(i))
      result += mixing_[i];
  return result;
}

void swapping::average_active(const at::Tensor& own,
                              const std::vector<at::Tensor>& received,
                              const at::Tensor& next) const {
  average(own, active_self_weight(), active_of(received), active_of(mixing_),
          next);
}

size_t swapping::index_of(node_id in_neighbour) const {
  auto i = std::ranges::find(inboxes_, in_neighbour,
                             [](const inbox& x) { return x.from.id(); });
  return static_cast<size_t>(i - inboxes_.begin());
}

swapping::inbox* swapping::inbox_of(const message_stamp& stamp) {
  auto i = index_of(stamp.source);
  if (i < inboxes_.size())
    return &inboxes_[i];
  context_.fail(error_code::unknown_sender,
                fmt::format("node {} received a message from node {}, which "
                            "is no neighbour of it",
                            context_.id(), stamp.source));
  return nullptr;
}

/// Takes account of a message of a neighbour and keeps it until its step.
void swapping::receive(const message_stamp& stamp, caf::message&& content,
                       const tensor_payload& buffers) {
  auto sender = inbox_of(stamp);
  if (sender == nullptr)
    return;
  auto& x = *sender;
  if (!x.from.is_new(stamp))
    return;
  if (x.from.answered())
    context_.note(fmt::format("node {} hears from node {} again", context_.id(),
                              stamp.source));
  if (mode() != communication_mode::async)
    learn(x, stamp.step);
  x.silence.heard();
  auto& kept = x.arrivals.emplace_back();
  kept.stamp = stamp;
  kept.content = std::move(content);
  kept.buffers = buffers;
  if (swapping_)
    proceed();
}

void swapping::start() {
  if (context_.averages_buffers())
    heard_.last.assign(inboxes_.size(), context_.parameters().buffers().read());
  begin();
  // Neighbours that start from elsewhere, or later, must know from where.
  if (order_ == swap_order::update_then_swap
      && (!context_.same_start() || begins_among_others_))
    send_due(-1);
  compute();
}

void swapping::compute() {
  computing_since_ = context_.now();
  context_.compute();
}

void swapping::take_gradient() {
  swapping_ = true;
  if (context_.swaps().adapts) {
    gradient_time_ = context_.now() - computing_since_;
    ready_[context_.step()] = context_.now();
    if (constexpr size_t remembered = 32; ready_.size() > remembered)
      ready_.erase(ready_.begin());
  }
  if (order_ == swap_order::swap_within_update) {
    prepare();
    send_due(context_.step());
  }
  proceed();
}

bool swapping::must_wait() const {
  return mode() != communication_mode::overlap
         && std::ranges::any_of(inboxes_,
                                [this](const inbox& x) { return missing(x); });
}

void swapping::proceed() {
  if (must_wait()) {
    if (!deadline_.armed())
      deadline_.arm(longest_wait());
    return;
  }
  finish();
}

/// As long as it is worth waiting for the last of those who are missing. One
/// who was never heard is given several times as long as the others.
node_context::duration swapping::longest_wait() const {
  node_context::duration missed{0}, known{0};
  auto guesses = false;
  for (const auto& x : inboxes_) {
    if (x.worth.guesses()) {
      guesses = guesses || missing(x);
      continue;
    }
    auto limit = x.worth.limit(gradient_time_);
    known = std::max(known, limit);
    if (missing(x))
      missed = std::max(missed, limit);
  }
  if (!guesses)
    return missed;
  auto longest = context_.swaps().timeout;
  return known.count() > 0 ? std::min(4 * known, longest) : longest;
}

/// A message came for the update after `step` local steps: how late?
void swapping::learn(inbox& x, int64_t step) {
  if (!context_.swaps().adapts)
    return;
  auto ready = ready_.find(step);
  if (ready != ready_.end())
    x.worth.came(context_.now() - ready->second);
  else if (step >= context_.step())
    x.worth.came({}); // before it was needed
}

void swapping::finish() {
  deadline_.disarm();
  swapping_ = false;
  if (context_.averages_buffers())
    heard_.fresh.assign(inboxes_.size(), false);
  for (auto& x : inboxes_) {
    x.reply_pending = false;
    apply_arrivals(x);
    // In async mode, a node that only responds on an edge has no timeout there.
    if (mode() != communication_mode::sync)
      detect_silence(x);
    x.dropped = x.dropped || x.from.down();
  }
  if (context_.averages_buffers())
    mix_buffers();
  auto step = context_.step();
  update();
  if (!context_.finish_step()) {
    if (mode() == communication_mode::async)
      close_exchanges();
    return;
  }
  if (order_ == swap_order::update_then_swap)
    send_due(step);
  compute();
}

int64_t swapping::heard_step() const {
  auto is_before = order_ == swap_order::update_then_swap;
  return context_.step() - (is_before ? 1 : 0);
}

bool swapping::due(const inbox& x) const {
  auto step = heard_step();
  if (step < 0)
    return !context_.same_start();
  return context_.swaps().schedule->due(step, x.from.id(), context_.id());
}

bool swapping::has_come(const inbox& x) const {
  return std::ranges::any_of(x.arrivals, [this](const arrival& y) {
    return y.stamp.step >= context_.step();
  });
}

bool swapping::missing(const inbox& x) const {
  if (x.gone || x.from.down())
    return false;
  return mode() == communication_mode::async ? x.reply_pending
                                             : due(x) && !has_come(x);
}

void swapping::apply_arrivals(inbox& x) {
  // A partner may be ahead: in a synchronous run its next message waits for
  // the next step, so that results do not depend on who is faster.
  auto last = mode() == communication_mode::sync
                ? context_.step()
                : std::numeric_limits<int64_t>::max();
  auto step_of = [](const arrival& y) { return y.stamp.step; };
  if (!std::ranges::is_sorted(x.arrivals, {}, step_of))
    std::ranges::stable_sort(x.arrivals, {}, step_of);
  auto i = x.arrivals.begin();
  for (; i != x.arrivals.end() && i->stamp.step <= last; ++i) {
    if (i->stamp.step < x.newest && !needs_every_message())
      continue; // overtaken on its way
    x.newest = i->stamp.step;
    x.dropped = false;
    if (auto kind = find_type(i->content))
      kind->apply(i->content);
    if (!i->buffers.empty())
      take_buffers(static_cast<size_t>(&x - inboxes_.data()), *i);
  }
  x.arrivals.erase(x.arrivals.begin(), i);
}

void swapping::take_buffers(size_t index, const arrival& x) {
  auto content = context_.accept(x.stamp, x.buffers,
                                 context_.parameters().layout().buffer_numel());
  if (!content.defined())
    return;
  heard_.last[index] = std::move(content);
  heard_.fresh[index] = true;
}

void swapping::mix_buffers() {
  auto& own = context_.parameters().buffers();
  own.renew(
    [&](const at::Tensor& next) { average_buffers(own.read(), heard_, next); });
}

tensor_payload swapping::buffers_for(size_t) {
  return to_payload(context_.parameters().buffers().read());
}

void swapping::average_buffers(const at::Tensor& own,
                               const heard_buffers& heard,
                               const at::Tensor& next) {
  average_fresh(own, heard.last, heard.fresh, mixing_, next);
}

void swapping::send_due(int64_t step) {
  if (mode() == communication_mode::async) {
    initiate_exchanges(step);
    return;
  }
  const auto& targets = context_.out_neighbours();
  const auto& schedule = *context_.swaps().schedule;
  for (size_t i = 0; i < targets.size(); ++i)
    if (step < 0 || schedule.due(step, context_.id(), targets[i]))
      send_to(i);
}

void swapping::give_up_waiting() {
  const auto& plan = context_.swaps();
  for (auto& x : inboxes_) {
    if (!missing(x))
      continue;
    if (plan.missed_max == 0) {
      context_.fail(
        error_code::deadline_passed,
        fmt::format("node {} has waited {:.3f} s for the message of step {} "
                    "from node {}, longer than communication.timeout ({})",
                    context_.id(),
                    to_seconds(context_.now() - deadline_.since()),
                    context_.step(), x.from.id(), to_text(deadline_.limit())));
      return;
    }
    context_.count_missed(x.from.id());
    if (x.from.missed(plan.missed_max))
      context_.degrade(
        fmt::format("node {} waits for node {} no more: it missed "
                    "{} swaps in a row",
                    context_.id(), x.from.id(), plan.missed_max));
  }
  finish();
}

void swapping::detect_silence(inbox& x) {
  // A neighbor that was heard in its last rounds has finished normally, even if
  // its very last messages were lost. Its final state stays in use.
  constexpr int64_t last_rounds = 8;
  const auto& plan = context_.swaps();
  auto finished
    = x.newest + last_rounds * plan.schedule->round() >= context_.steps_total();
  if (finished || x.closed || x.gone || !due(x))
    return;
  auto verdict = x.silence.exchange_due(context_.now(), plan.timeout);
  if (verdict == silence_detector::verdict::alive)
    return;
  if (!std::exchange(x.dropped, true))
    context_.degrade(
      fmt::format("node {} excludes silent node {} from its updates",
                  context_.id(), x.from.id()));
  if (verdict == silence_detector::verdict::failed && x.from.give_up())
    context_.degrade(
      fmt::format("node {} gives up node {}: no message for more than {}",
                  context_.id(), x.from.id(), to_text(plan.timeout)));
}

// -- async mode ---------------------------------------------------------------

// The graph is undirected, so in-neighbors and out-neighbors share indices.

void swapping::initiate_exchanges(int64_t step) {
  const auto& schedule = *context_.swaps().schedule;
  for (size_t i = 0; i < inboxes_.size(); ++i) {
    auto& x = inboxes_[i];
    x.reply_pending = !x.closed
                      && (step < 0
                          || schedule.initiates(step, context_.id(),
                                                x.from.id(), context_.nodes()));
    if (x.reply_pending)
      send_to(i);
  }
}

void swapping::close_exchanges() {
  for (const auto& x : inboxes_)
    if (!x.closed)
      context_.send(x.from.id(), exchange_closed{});
}

void swapping::send_in_exchange(node_id to, caf::message content) {
  if (replying_to_)
    context_.send(to, exchange_reply{{}, *replying_to_, std::move(content)});
  else
    context_.send(to, exchange_request{{}, std::move(content)});
}

void swapping::receive_in_exchange(const message_stamp& stamp,
                                   const caf::message& content) {
  auto kind = find_type(content);
  if (kind == nullptr) {
    context_.fail(error_code::mismatched_payload,
                  fmt::format("node {} received an exchange with an unknown "
                              "message type from node {}",
                              context_.id(), stamp.source));
    return;
  }
  auto stamped = kind->restamp(content, stamp);
  kind->receive(stamped);
}

void swapping::on_request(const exchange_request& request) {
  auto sender = inbox_of(request.stamp);
  if (sender == nullptr || sender->from.has_seen(request.stamp))
    return;
  replying_to_ = request.stamp.step;
  send_to(index_of(request.stamp.source));
  replying_to_.reset();
  receive_in_exchange(request.stamp, request.content);
}

void swapping::on_reply(const exchange_reply& reply) {
  auto sender = inbox_of(reply.stamp);
  if (sender == nullptr || sender->from.has_seen(reply.stamp))
    return;
  // A reply that missed its timeout must not end the wait for a later one.
  if (reply.request_step == context_.step())
    sender->reply_pending = false;
  learn(*sender, reply.request_step);
  receive_in_exchange(reply.stamp, reply.content);
}

void swapping::on_closed(const exchange_closed& notice) {
  auto sender = inbox_of(notice.stamp);
  if (sender == nullptr)
    return;
  sender->closed = true;
  sender->reply_pending = false;
  if (swapping_)
    proceed();
}

// -- before a run -------------------------------------------------------------

std::vector<communication_mode> all_communication_modes() {
  return {communication_mode::sync, communication_mode::async,
          communication_mode::overlap};
}

round_cost swap_cost(const node_setting& node, double vectors) {
  const auto& schedule = *node.swaps->schedule;
  round_cost result;
  result.steps = schedule.round();
  for (int64_t step = 0; step < result.steps; ++step)
    for (auto to : node.out_neighbours)
      if (node.swaps->mode == communication_mode::async) // requests and replies
        result.messages += schedule.initiates(step, node.id, to, node.nodes)
                           + schedule.initiates(step, to, node.id, node.nodes);
      else if (schedule.due(step, node.id, to))
        ++result.messages;
  result.vectors = result.messages * vectors;
  return result;
}

void require_every_step(const node_setting& node, std::string_view protocol) {
  if (node.swaps->schedule->round() != 1 || node.swaps->schedule->in_groups())
    throw input_error(
      fmt::format("{} needs the messages of all neighbours in "
                  "every step: communication.kind = \"every_step\"",
                  protocol));
}

void require_undirected(const node_setting& node, std::string_view protocol) {
  if (node.directed)
    throw input_error(fmt::format(
      "{} exchanges messages both ways over every edge, but the edges of this "
      "topology lead one way",
      protocol));
}

} // namespace caps
