#include "actors/protocols/parameter_server.hpp"

#include "actors/node/payload_tensor.hpp"
#include "actors/protocols/compressed_payload.hpp"
#include "actors/protocols/reduction_metrics.hpp"
#include "models/consensus/averaging.hpp"
#include "models/gradient.hpp"
#include "models/norms.hpp"
#include "models/optim/update.hpp"
#include "models/state_values.hpp"

#include <ATen/ops/clone.h>
#include <ATen/ops/empty_like.h>

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <type_traits>
#include <utility>

namespace caps {

namespace {

/// Those too that do not take part yet, by id.
std::set<node_id> all_workers(const node_context& context) {
  std::set<node_id> result;
  for (node_id id = 0; id < context.nodes(); ++id)
    result.insert(id);
  for (const auto& x : context.servers())
    result.erase(x.server);
  return result;
}

} // namespace

parameter_server::parameter_server(node_context& context,
                                   const serving_options& options)
  : context_(context),
    sums_gradients_(options.reduction.recipe().sums_gradients()),
    shared_steps_(options.shared_steps), min_workers_(options.min_workers),
    weighting_(options.weighting) {
  for (auto id : all_workers(context)) {
    auto& added = clients_.emplace_back(id);
    // One that is to join later is heard for the first time then.
    added.lost = !has_neighbour(context.in_neighbours(), id);
    if (options.reduce_pulls)
      added.reduction = options.reduction.recipe().make(
        context.parameters().layout(), context.stream());
  }
  // All who begin must stay, if nobody says how many.
  if (min_workers_ == 0)
    min_workers_ = std::ranges::count(clients_, false, &client::lost);
}

caf::behavior parameter_server::behavior() {
  return {
    [this](const start_training& x) { start(x.elapsed > 0); },
    [this](const parameters& x) { recall(x); },
    [this](const pull& x) { once_known(x); },
    [this](const gradient& x) { once_known(x); },
    [this](const compressed_gradient& x) { once_known(x); },
    [this](const worker_lost& x) {
      if (auto gone = find(x.worker))
        lose(*gone, x.text, error_code::node_lost);
    },
    [this](deadline_tick) { look_for_the_lost(); },
  };
}

std::vector<waiting> parameter_server::waits() const {
  std::vector<waiting> result;
  for (const auto& x : clients_)
    if (x.owes_since && !x.lost)
      result.push_back({x.from.id(), "a gradient", *x.owes_since});
  return result;
}

std::vector<metric_value> parameter_server::metrics() {
  auto updates = static_cast<double>(context_.step());
  auto time = to_seconds(context_.now());
  std::vector<metric_value> result{{"server_version", "", 0, updates}};
  if (time > 0)
    result.push_back({"updates_per_second", "", 0, updates / time});
  if (last_gradient_.defined()) {
    flat_view gradient{last_gradient_};
    result.push_back(
      {"gradient_norm", "", 0, caps::norm(gradient, {0, gradient.numel()})});
  }
  for (const auto& x : clients_)
    if (x.lost)
      result.push_back({"lost", std::to_string(x.from.id()), 0, 1});
  if (clients_.front().reduction) {
    reduction_record all;
    for (const auto& x : clients_)
      all += x.reduction->record();
    add_metrics(all, result);
  }
  return result;
}

/// Its workers stay in their places, those who are gone as lost ones: whoever
/// comes back asks for parameters and is heard again. So it is for the
/// membership to say whether enough are left.
bool parameter_server::neighbours_changed(const edge_changes&) {
  for (auto& x : clients_)
    if (!has_neighbour(context_.in_neighbours(), x.from.id())) {
      if (!x.lost && !x.done && !over_)
        leave_out(x, "it takes no part, or is out of reach");
      forget_silent(x.from.id());
    }
  return true;
}

bool parameter_server::visit_state(state_visitor& visitor) {
  visit_value(visitor, "over", over_);
  visit_value(visitor, "last_gradient", last_gradient_);
  for (auto& x : clients_) {
    visitor.enter(fmt::format("worker {}", x.from.id()));
    x.from.visit_state(visitor);
    visit_value(visitor, "lost", x.lost);
    visit_value(visitor, "done", x.done);
    visit_value(visitor, "owes_since", x.owes_since);
    visit_value(visitor, "newest_step", x.newest_step);
    visit_value(visitor, "newest_of", x.newest_of);
    visit_value(visitor, "buffers", x.buffers);
    visit_value(visitor, "sum", x.sum);
    if (x.reduction)
      visit_nested(visitor, "reduction", *x.reduction);
    visit_value(visitor, "sent", x.sent);
    visitor.leave();
  }
  return true;
}

/// Handles a message, once the server has its parameters. A change of a sum
/// that it has lost is of no use: the worker sends all of it when it is asked
/// again.
template <class Message>
void parameter_server::once_known(const Message& x) {
  if (silent_.empty())
    receive(x);
  else if (!std::is_same_v<Message, compressed_gradient> || !sums_gradients_)
    held_.emplace_back([this, x] { receive(x); });
}

void parameter_server::start(bool again) {
  // Workers owe their first sign of life.
  for (auto& x : clients_)
    if (!x.lost)
      x.owes_since = context_.now();
  context_.after(context_.swaps().timeout, deadline_tick{});
  if (!again)
    return;
  for (const auto& x : context_.in_neighbours())
    silent_.insert(x.id);
  for (auto id : silent_)
    context_.send(id, pull{});
}

void parameter_server::recall(const parameters& x) {
  if (!silent_.contains(x.stamp.source))
    return;
  auto is_over = x.stamp.version == last_version;
  if (!is_over && x.weights.numel() > 0
      && x.stamp.version > static_cast<uint64_t>(context_.step()))
    if (auto weights = context_.accept(x.stamp, x.weights); weights.defined())
      context_.recover(static_cast<int64_t>(x.stamp.version), weights);
  forget_silent(x.stamp.source);
  if (is_over)
    finish();
}

void parameter_server::forget_silent(node_id worker) {
  if (silent_.erase(worker) == 0 || !silent_.empty())
    return;
  context_.note(fmt::format("server {} goes on at version {}, as its workers "
                            "know it",
                            context_.id(), context_.step()));
  for (const auto& f : std::exchange(held_, {}))
    f();
}

parameter_server::client* parameter_server::find(node_id worker) {
  auto i = std::ranges::find(clients_, worker,
                             [](const client& x) { return x.from.id(); });
  return i == clients_.end() ? nullptr : &*i;
}

/// The sender of a message, unless the message is a copy or nobody sent it.
parameter_server::client* parameter_server::hear(const message_stamp& stamp) {
  auto result = find(stamp.source);
  if (result == nullptr) {
    context_.fail(error_code::unknown_sender,
                  fmt::format("server {} received a message from node {}, "
                              "which is no worker",
                              context_.id(), stamp.source));
    return nullptr;
  }
  if (!result->from.is_new(stamp))
    return nullptr;
  if (std::exchange(result->lost, false))
    context_.note(fmt::format("server {} hears from worker {} again",
                              context_.id(), stamp.source));
  return result;
}

void parameter_server::receive(const pull& x) {
  auto from = hear(x.stamp);
  if (from == nullptr)
    return;
  from->newest_step = x.stamp.step - 1;
  from->newest_of.reset();
  from->done = false;
  from->sum.reset(); // it begins anew, and so does what it sends
  answer(*from, true);
}

at::Tensor parameter_server::decompressed(const compressed_gradient& x) {
  auto result = at::empty_like(context_.parameters().weights().read());
  auto content = to_compressed(x.values, result.numel(), result.scalar_type());
  if (!sums_gradients_) {
    decompress(content, result);
    return result;
  }
  auto& sum = find(x.stamp.source)->sum;
  if (sum.defined())
    result.copy_(sum);
  else
    result.zero_();
  add_decompressed(content, 1, result);
  sum = result; // whoever takes it only reads it
  return result;
}

void parameter_server::receive(const gradient& x) {
  receive(x, [&] { return context_.accept(x.stamp, x.values); });
}

void parameter_server::receive(const compressed_gradient& x) {
  gradient rest{x.stamp, x.loss, x.correct, x.samples, {}, x.buffers};
  receive(rest, [&] { return decompressed(x); });
}

void parameter_server::receive(const gradient& x,
                               const std::function<at::Tensor()>& values) {
  auto from = hear(x.stamp);
  if (from == nullptr)
    return;
  // Who goes on meanwhile makes more steps, but has the same version still.
  if (x.stamp.step <= from->newest_step || x.stamp.version == from->newest_of) {
    // Sent again: either the answer was lost, or it will come in time.
    if (from->owes_since || from->done)
      answer(*from, true);
    return;
  }
  auto content = values();
  if (!content.defined())
    return;
  if (from->reduction)
    from->reduction->observe(x.loss, accuracy(x.correct, x.samples));
  if (!x.buffers.empty())
    from->buffers = context_.accept(
      x.stamp, x.buffers, context_.parameters().layout().buffer_numel());
  from->steps = x.stamp.step - from->newest_step;
  from->newest_step = x.stamp.step;
  from->newest_of = x.stamp.version;
  from->owes_since.reset();
  context_.count_gradient(x);
  take(*from, x, std::move(content));
}

void parameter_server::answer(client& to, bool all) {
  to.owes_since.reset();
  if (!to.done && !over_)
    to.owes_since = context_.now();
  auto version = over_ ? last_version : static_cast<uint64_t>(context_.step());
  const auto& weights = context_.parameters().weights().read();
  if (to.reduction && to.sent && !all) {
    auto content = to.reduction->reduce_parameters(weights, context_.stream());
    context_.send(to.from.id(),
                  partial_parameters{{}, *to.sent, to_payload(content)},
                  version);
  } else {
    if (to.reduction)
      to.reduction->start(weights);
    context_.send(to.from.id(), parameters{{}, context_.lend_weights()},
                  version);
  }
  to.sent = version;
  answered(to);
}

at::Tensor parameter_server::as_known_to(const client& x) {
  return x.reduction ? at::clone(x.reduction->copy())
                     : context_.parameters().weights().read();
}

at::Tensor parameter_server::weighted(const client& from,
                                      const at::Tensor& gradient) const {
  auto weights = client_weights();
  auto weight_of = [&](const client& x) {
    return static_cast<double>(weights[static_cast<size_t>(x.from.id())]);
  };
  double total = 0;
  double live = 0;
  for (const auto& x : clients_)
    if (!x.lost) {
      total += weight_of(x);
      ++live;
    }
  auto scale = weight_of(from) * live / total;
  return scale == 1 ? gradient : gradient.mul(scale);
}

bool parameter_server::update(const at::Tensor& gradient, double rate_factor,
                              int64_t steps) {
  auto& own = context_.parameters();
  caps::update(rule(), own.weights(), gradient, rate_factor);
  last_gradient_ = gradient;
  // Statistics of normalization layers belong to no gradient: the server's are
  // the weighted mean of the live workers' newest.
  std::vector<at::Tensor> newest;
  for (const auto& x : clients_)
    newest.push_back(x.lost ? at::Tensor{} : x.buffers);
  average_known(newest, client_weights(), own.buffers());
  for (int64_t i = 0; i < steps; ++i)
    if (!context_.finish_step()) {
      tell_that_it_is_over();
      return false;
    }
  return true;
}

void parameter_server::finish() {
  context_.finish();
  tell_that_it_is_over();
}

void parameter_server::finish_if_alone() {
  auto may_say_more = [](const client& x) { return !x.done && !x.lost; };
  // If none is done, they may all come back.
  if (std::ranges::none_of(clients_, may_say_more)
      && std::ranges::any_of(clients_, &client::done))
    finish();
}

/// Even those that are busy with an old version, or were thought lost.
void parameter_server::tell_that_it_is_over() {
  over_ = true;
  for (auto& x : clients_)
    if (!x.done)
      answer(x);
}

void parameter_server::look_for_the_lost() {
  for (auto id : silent_) // the question may have been lost
    context_.send(id, pull{});
  auto limit = context_.swaps().timeout;
  auto now = context_.now();
  auto wake = now + limit;
  for (auto& x : clients_) {
    if (!x.owes_since || x.lost)
      continue;
    if (*x.owes_since + limit > now) {
      wake = std::min(wake, *x.owes_since + limit);
      continue;
    }
    lose(x,
         fmt::format("no gradient of it for {:.3f} s, longer than "
                     "communication.timeout ({})",
                     to_seconds(now - *x.owes_since), to_text(limit)),
         error_code::deadline_passed);
  }
  context_.after(wake - now, deadline_tick{});
}

void parameter_server::lose(client& x, const std::string& why,
                            error_code code) {
  if (x.lost || x.done || over_)
    return;
  auto left = std::ranges::count(clients_, false, &client::lost) - 1;
  if (left < min_workers_) {
    x.lost = true;
    context_.fail(code,
                  fmt::format("server {} cannot go on at version {} without "
                              "worker {} ({}): {} of {} workers are left, "
                              "protocol.min_workers is {}",
                              context_.id(), context_.step(), x.from.id(), why,
                              left, clients_.size(), min_workers_));
    return;
  }
  leave_out(x, why);
}

void parameter_server::leave_out(client& x, const std::string& why) {
  x.lost = true;
  auto text = fmt::format("server {} goes on without worker {}: {}",
                          context_.id(), x.from.id(), why);
  // If a view removed the worker, that view says whether it was a failure.
  if (has_neighbour(context_.in_neighbours(), x.from.id()))
    context_.degrade(text);
  else
    context_.note(text);
  go_on_without(x);
}

} // namespace caps
