#include "actors/protocols/gradient_worker.hpp"

#include "actors/node/payload_tensor.hpp"
#include "actors/protocols/compressed_payload.hpp"
#include "actors/protocols/reduction_metrics.hpp"
#include "models/gradient.hpp"
#include "models/vector_parts.hpp"

#include <ATen/ops/clone.h>

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace caps {

gradient_worker::gradient_worker(node_context& context,
                                 const serving_options& options)
  : context_(context), reduction_(options.reduction),
    shared_steps_(options.shared_steps),
    deadline_(context, context.swaps().timeout) {
  for (const auto& x : context.servers())
    sources_.push_back({x.server,
                        x.part,
                        {},
                        {},
                        false,
                        patience{context.swaps()},
                        reducer_for(x.part)});
}

std::unique_ptr<reducer>
gradient_worker::reducer_for(const element_range& part) {
  return reduction_.recipe().make(
    part_of(context_.parameters().layout(), part.offset, part.numel),
    context_.stream());
}

caf::behavior gradient_worker::behavior() {
  return {
    [this](start_training) { begin_wait(); },
    [this](const gradient_ready& x) { take_gradient(x); },
    [this](const parameters& x) {
      take(x.stamp, [&](const source& from) {
        return context_.accept(x.stamp, x.weights, from.part.numel);
      });
    },
    [this](const pull& x) { remind(x.stamp.source); },
    [this](const partial_parameters& x) {
      take(x.stamp, [&](const source& from) { return updated(from, x); });
    },
    [this](deadline_tick) {
      if (deadline_.passed())
        ask_again();
    },
  };
}

std::vector<waiting> gradient_worker::waits() const {
  std::vector<waiting> result;
  if (waiting_)
    for (const auto& x : sources_)
      if (!x.answered)
        result.push_back(
          {x.server, "parameters", x.ahead ? x.ahead->since : since_});
  return result;
}

/// Servers are always the same; what went to one that could not be reached, and
/// its answer, are lost.
bool gradient_worker::neighbours_changed(const edge_changes& x) {
  if (!waiting_)
    return true;
  silences_ = 0;
  for (size_t i = 0; i < x.in.size(); ++i) {
    auto server = std::ranges::find(sources_, context_.in_neighbours()[i].id,
                                    &source::server);
    if (!x.in[i] && server != sources_.end() && !server->answered)
      ask(*server);
  }
  return true;
}

bool gradient_worker::reaches(node_id server) const {
  return has_neighbour(context_.in_neighbours(), server);
}

std::vector<metric_value> gradient_worker::metrics() {
  std::vector<metric_value> result{
    {"waiting_seconds", "", 0, to_seconds(waited_)}};
  if (sources_.front().reduction) {
    reduction_record all;
    for (const auto& x : sources_)
      all += x.reduction->record();
    add_metrics(all, result);
  }
  return result;
}

void gradient_worker::remind(node_id server) {
  auto from = std::ranges::find(sources_, server, &source::server);
  if (from == sources_.end())
    return;
  parameters known;
  if (from->weights.defined())
    known.weights = to_payload(from->weights);
  context_.send(server, std::move(known), from->version.value_or(0));
  if (!reduction_.recipe().sums_gradients())
    return;
  // The server has lost the sum that gradients are told apart from.
  from->reduction = reducer_for(from->part);
  if (pushed_ || from->ahead)
    reduce(*from);
}

void gradient_worker::start_waiting() {
  waiting_ = true;
  since_ = context_.now();
  silences_ = 0;
  deadline_.arm(longest_wait());
}

void gradient_worker::stop_waiting() {
  waiting_ = false;
  deadline_.disarm();
}

/// Of what was pushed ahead something was answered: the rest may take as long
/// as usual since it was sent, however long this one took.
void gradient_worker::wait_for_others() {
  auto first = context_.now();
  for (const auto& x : sources_)
    if (!x.answered)
      first = std::min(first, x.ahead ? x.ahead->sent : since_);
  deadline_.arm(longest_wait(), first);
}

void gradient_worker::begin_wait() {
  start_waiting();
  for (auto& x : sources_) {
    x.answered = false;
    ask(x);
  }
}

void gradient_worker::push_ahead(size_t index, const gradient_ready& told,
                                 at::Tensor values) {
  auto& to = sources_[index];
  to.ahead = {told, std::move(values), context_.now(), context_.now()};
  if (to.reduction)
    reduce(to);
  // Those before it have been waited for since then.
  if (!waiting_)
    start_waiting();
  to.answered = false;
  ask(to);
}

/// As long as it is worth waiting for the last of all servers, and a half more.
/// One who was never heard is soon asked again: that costs little.
node_context::duration gradient_worker::longest_wait() const {
  auto longest = context_.swaps().timeout;
  node_context::duration result{0};
  auto goes_on = std::ranges::any_of(
    sources_, [](const source& x) { return x.ahead.has_value(); });
  for (const auto& x : sources_) {
    if (goes_on && !x.ahead)
      continue; // nothing is on its way there
    auto usual = x.worth.guesses() ? longest / 128 : x.worth.limit({});
    // It may have to be sent several times before the server gives up.
    if (x.ahead && !x.worth.knows())
      usual = std::min(usual, longest / 16);
    result = std::max(result, usual + usual / 2);
  }
  return std::min(result, longest);
}

/// The server's part of the gradient at hand, or what it alone was pushed.
at::Tensor gradient_worker::pushed_to(const source& to) {
  if (to.ahead)
    return to.ahead->values;
  const auto& all = context_.parameters().gradient().read();
  return all.narrow(0, to.part.offset, to.part.numel);
}

void gradient_worker::ask(const source& from) {
  if (!reaches(from.server))
    return; // it is asked when it can be
  if (!pushed_ && !from.ahead) {
    context_.send(from.server, pull{});
    return;
  }
  if (from.reduction) {
    compressed_gradient content;
    content.values = from.reduced;
    push(from, std::move(content));
    return;
  }
  gradient content;
  content.values = to_payload(pushed_to(from));
  push(from, std::move(content));
}

/// Sends a gradient that holds its values to its server.
template <class Gradient>
void gradient_worker::push(const source& to, Gradient content) {
  const auto& told = to.ahead ? to.ahead->told : *pushed_;
  content.loss = told.loss;
  content.correct = told.correct;
  content.samples = told.samples;
  const auto& buffers = context_.parameters().buffers().read();
  if (to.part.offset == 0 && buffers.numel() > 0)
    content.buffers = to_payload(buffers);
  context_.send(to.server, std::move(content), to.version);
}

/// Leaves out of a new gradient what need not be sent.
void gradient_worker::reduce(source& to) {
  auto values = pushed_to(to);
  auto weights = context_.parameters().weights().read().narrow(
    0, to.part.offset, to.part.numel);
  const auto& told = to.ahead ? to.ahead->told : *pushed_;
  to.reduction->observe(told.loss, accuracy(told.correct, told.samples));
  to.reduced = to_payload(to.reduction->reduce_gradient(
    {values, weights, rate_of_push()}, context_.stream()));
}

void gradient_worker::take_gradient(const gradient_ready& x) {
  pushed_ = use(x);
  if (!pushed_)
    return;
  for (auto& server : sources_)
    if (server.reduction)
      reduce(server);
  begin_wait();
}

void gradient_worker::take(
  const message_stamp& stamp,
  const std::function<at::Tensor(const source&)>& weights) {
  auto from = std::ranges::find(sources_, stamp.source, &source::server);
  if (from == sources_.end()) {
    context_.fail(error_code::unknown_sender,
                  fmt::format("worker {} received parameters from node {}, "
                              "which is no server",
                              context_.id(), stamp.source));
    return;
  }
  // Only a newer version answers a gradient: the server has dealt with it.
  if (from->version && stamp.version <= *from->version) {
    silences_ = 0;
    return;
  }
  if (!waiting_) {
    // It answers a question that was asked twice, or nothing that was asked.
    if (stamp.version == last_version) {
      from->version = last_version;
      if (is_over())
        context_.finish();
    }
    return;
  }
  auto next = weights(*from);
  if (!next.defined())
    return;
  from->version = stamp.version;
  from->weights = std::move(next);
  from->answered = true;
  // What was lost on the way was not late.
  from->worth.came(context_.now() - (from->ahead ? from->ahead->sent : since_));
  auto was_ahead = std::exchange(from->ahead, std::nullopt).has_value();
  if (std::ranges::all_of(sources_, &source::answered))
    stop_waiting();
  else if (was_ahead)
    wait_for_others();
  heard(static_cast<size_t>(from - sources_.begin()));
}

void gradient_worker::heard(size_t) {
  if (!waiting_)
    proceed();
}

/// This worker's copy of the server's parameters, brought up to date. A part
/// of parameters that are not known here is no answer: the server sends all of
/// them when it is asked again.
at::Tensor gradient_worker::updated(const source& from,
                                    const partial_parameters& x) {
  if (x.stamp.version == last_version)
    return from.weights;
  if (from.version != x.base)
    return {};
  auto next = at::clone(from.weights);
  bring_up_to_date(to_compressed(x.content, next.numel(), next.scalar_type()),
                   next);
  return next;
}

void gradient_worker::proceed() {
  waited_ += context_.now() - since_;
  assemble();
  go_on(pushed_.has_value());
}

void gradient_worker::go_on(bool updated) {
  if (updated && !context_.finish_step())
    return;
  if (is_over())
    context_.finish();
  else
    context_.compute();
}

bool gradient_worker::is_over() const {
  return std::ranges::any_of(
    sources_, [](const source& x) { return x.version == last_version; });
}

void gradient_worker::assemble() {
  if (auto made = *sources_.front().version;
      shared_steps_ && made != last_version)
    context_.run_is_at(static_cast<int64_t>(made) / workers());
  std::vector<vector_part> parts;
  for (const auto& x : sources_)
    parts.push_back({x.part, x.weights});
  caps::assemble(parts, context_.parameters().weights());
  renewed();
}

void gradient_worker::ask_again() {
  auto limit = context_.swaps().missed_max + 2;
  auto all_reached = std::ranges::all_of(
    sources_, [this](const source& x) { return reaches(x.server); });
  // An adaptive deadline that was too short says nothing yet.
  auto counts = deadline_.arm_again(context_.swaps().timeout) && all_reached;
  if (!counts || ++silences_ < limit) {
    for (auto& x : sources_)
      if (!x.answered && reaches(x.server)) {
        context_.count_missed(x.server);
        if (x.ahead)
          x.ahead->sent = context_.now();
        ask(x);
      }
    return;
  }
  stop_waiting();
  auto silent = std::ranges::find(sources_, false, &source::answered);
  // Whoever answered nothing but the end has ended.
  if ((pushed_ || silent->ahead)
      && context_.step() + 1 == context_.steps_total()) {
    context_.degrade(
      fmt::format("worker {} gives up server {}: no reply to its last update",
                  context_.id(), silent->server));
    static_cast<void>(context_.finish_step());
    return;
  }
  context_.fail(
    error_code::deadline_passed,
    fmt::format(
      "worker {} has waited {:.3f} s for the parameters of server {} and asked "
      "{} times, each time longer than communication.timeout ({})",
      context_.id(), to_seconds(context_.now() - since_), silent->server, limit,
      to_text(context_.swaps().timeout)));
}

} // namespace caps
