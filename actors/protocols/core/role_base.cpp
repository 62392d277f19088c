// Runs a role, the behavior of one kind of node in a C++ or Python protocol. It
// turns the node's events into calls of named handlers, tracks the pending
// computation, and sends through a `channel`. Each operation names a
// continuation, the handler that gets its result. Groups are members of the
// role that implement a communication pattern; they and the role itself are its
// parts.

#include "actors/protocols/core/role_base.hpp"

#include "actors/node/online_times.hpp"
#include "actors/node/privacy_budget.hpp"
#include "actors/protocols/core/attributed.hpp"
#include "actors/protocols/core/handler_scope.hpp"
#include "actors/protocols/core/in_place_guard.hpp"
#include "actors/protocols/core/state_table.hpp"
#include "models/io/state_archive.hpp"
#include "models/optim/update.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <ATen/ops/zeros_like.h>

#include <algorithm>
#include <numeric>

namespace caps {

role_base::role_base(node_context& node, std::string_view protocol_name)
  : node_(node), protocol_name_(protocol_name), channel_(node, *this) {}

// -- events -------------------------------------------------------------------

template <class F>
void role_base::handle_event(F f) {
  constexpr int64_t continuations_max = 10'000'000;
  handler_scope scope{node_};
  is_in_event_ = true;
  for (auto group : groups_)
    group->begin_event();
  f();
  // Run continuations here, after the handler that started them has returned.
  // Each may start a wait that completes at once, so guard against a loop.
  int64_t continuations = 0;
  while (auto wait = channel_.take_completed()) {
    if (++continuations > continuations_max)
      throw error(fmt::format("protocol '{}' loops in handler '{}' without "
                              "computing or waiting for another node",
                              protocol_name_, wait->then.handler));
    continue_after(std::move(*wait));
  }
  for (auto group : groups_)
    group->end_event();
  end_if_drained();
  is_in_event_ = false;
}

template <class F>
void role_base::for_each_part(std::string_view callback, F f) {
  auto request = std::exchange(current_request_, {});
  handler_scope scope{node_, callback};
  attributed(protocol_name_, callback, [&] {
    for (auto group : groups_)
      if (!is_finished())
        f(*group);
    if (!is_finished())
      f(*this);
  });
  current_request_ = request;
}

void role_base::process_start(duration elapsed) {
  is_late_joiner_ = elapsed.count() > 0 || node_.step() > 0;
  auto is_replaced = std::ranges::any_of(groups_, &role_part::replaces_start);
  // A role's `start` expects the beginning of a round. A node that joins within
  // one goes back to its first step; see `is_catching_up`.
  int64_t round = 1;
  for (auto group : groups_)
    round = std::lcm(round, group->steps_between_starts());
  if (auto passed = step() % round; passed > 0 && !is_replaced) {
    joined_step_ = step();
    node_.repeat_from(step() - passed);
  }
  handle_event([&] {
    for_each_part("start", [&](role_part& part) {
      if (&part != this || !is_replaced)
        part.start();
    });
  });
}

void role_base::process_gradient(const gradient_ready& batch) {
  handle_event([&] { take_gradient(batch); });
}

void role_base::process_function(const gradient_ready& batch,
                                 function_result result) {
  handle_event([&] {
    if (!computation_ || is_finished())
      return;
    if (!trains_on_gradient())
      return end_computation();
    computation_->batches.add(batch);
    if (result.has_stepped && node_.has_data())
      announce_step(batch);
    named_values values;
    for (auto& [name, value] : result.values)
      values.set(
        {std::move(name),
         value.to(value.dim() == 0 ? at::kCPU : weights_handle().device())});
    end_computation(std::move(values));
  });
}

void role_base::process_message(const protocol_message& content) {
  handle_event([&] {
    channel_.receive(content);
    if (content.purpose == message_purpose::probe_reply)
      watch_while_holding({content.stamp.source, content.number});
  });
}

/// Runs when the sender of `request` has waited for a timeout. An idle role
/// that still holds the request needs a message from another node, as a barrier
/// does. It therefore watches those nodes, so that `lose` reports their
/// failure. A group watches its members by itself.
void role_base::watch_while_holding(const request_id& request) {
  if (!groups_.empty() || is_finished() || !is_idle()
      || !channel_.is_open(request))
    return;
  std::string lost = "a node"; // unknown if it has never sent a message
  for (node_id id = 0; id < node_.nodes(); ++id) {
    auto peer = channel_.find(id);
    if (!channel_.is_available(id)) {
      if (peer != nullptr && !peer->is_closed)
        lost = fmt::format("node {}", id);
    } else if (peer == nullptr || !peer->has_open_request()) {
      expect(id, fmt::format("a message, while it holds a request of node {},",
                             request.from));
    }
  }
  // All remaining neighbors wait for this node, so none will wake it.
  if (is_idle() && ignored_losses_ > 0)
    fail(error_code::deadline_passed,
         fmt::format("the run is deadlocked: node {} holds a request of node "
                     "{}, and does not handle the loss of {}",
                     node_.id(), request.from, lost));
}

bool role_base::lose(node_id, const std::string&, error_code) {
  ignored_losses_ += groups_.empty() ? 1 : 0;
  return false;
}

void role_base::enter_view(const edge_changes&) {
  ignored_losses_ += groups_.empty() ? 1 : 0;
}

void role_base::process_timer() {
  handle_event([&] { channel_.tick(); });
}

std::vector<node_id> role_base::awaited_nodes(bool by_timer) const {
  auto result = by_timer ? channel_.awaited_nodes() : std::vector<node_id>{};
  for (auto group : groups_)
    group->add_overdue_nodes(result);
  return result;
}

void role_base::process_end() {
  for (auto group : groups_)
    group->end_run();
  end_run();
}

void role_base::process_stop() {
  for (auto group : groups_)
    group->begin_event();
}

void role_base::process_loss(node_id peer, const std::string& reason) {
  handle_event([&] {
    if (channel_.is_reachable(peer))
      channel_.give_up(peer, reason, error_code::node_lost);
  });
}

// No step may end while the node enters a membership view, so the next two
// leave continuations to the enclosing event or to a timer.

void role_base::stop_waiting_for(node_id gone) {
  channel_.stop_waiting_for(gone);
  if (!is_in_event_)
    channel_.wake_if_completed();
}

void role_base::neighbors_changed(const edge_changes& changes) {
  channel_.enter_view(changes);
  for (const auto& kind : handlers_.messages())
    if (kind.options.codec != nullptr)
      kind.options.codec->enter_view(changes);
  for_each_part("enter_view",
                [&](role_part& part) { part.enter_view(changes); });
  if (!is_in_event_)
    channel_.wake_if_completed();
}

void role_base::handle_message(const protocol_message& content) {
  if (is_finished())
    return;
  auto kind = handlers_.find_message(content.kind);
  if (kind == nullptr || !kind->calls_handler)
    throw error(
      fmt::format("protocol '{0}': node {1} calls '{2}', but this node "
                  "has no such handler; add on<{2}>(&my_role::"
                  "function) to its role's constructor",
                  protocol_name_, content.stamp.source, content.label()));
  event argument{decode(content)};
  if (content.purpose == message_purpose::request)
    argument.request = {content.stamp.source, content.number};
  call(content.kind, argument);
}

void role_base::check_post(const protocol_message& content) {
  if (handlers_.find_message(content.kind) == nullptr)
    throw error(fmt::format("protocol '{0}': node {1} posts '{2}', but this "
                            "node has not declared that message; add "
                            "declare_message<{2}>() to its role's constructor",
                            protocol_name_, content.stamp.source,
                            content.label()));
  for (auto group : groups_)
    group->observe_post(content);
}

void role_base::handle_loss(node_id peer, const std::string& reason,
                            error_code code) {
  auto is_reported = false;
  for_each_part("lose", [&](role_part& part) {
    is_reported = part.lose(peer, reason, code) || is_reported;
  });
  if (!is_reported && !is_finished())
    node_.degrade(fmt::format("node {} stops waiting for node {}: {}",
                              node_.id(), peer, reason),
                  peer);
}

void role_base::handle_return(node_id peer) {
  auto is_logged = false;
  for_each_part("regain", [&](role_part& part) {
    is_logged = part.regain(peer) || is_logged;
  });
  if (!is_logged)
    node_.note(
      fmt::format("node {}: node {} is responding again", node_.id(), peer));
}

void role_base::handle_close(node_id peer) {
  for_each_part("neighbor_finished",
                [&](role_part& part) { part.neighbor_finished(peer); });
}

// -- handlers -----------------------------------------------------------------

void role_base::call(const std::string& handler, const event& argument) {
  auto outer_request = std::exchange(current_request_, argument.request);
  handler_scope scope{node_, handler};
  attributed(protocol_name_, handler, [&] {
    in_place_guard guard;
    guard.watch(node_.parameters().weights(), "weights");
    guard.watch(argument.values);
    for (const auto& received : argument.received)
      guard.watch(received.values);
    handlers_.handler(handler)(argument);
    guard.check();
  });
  current_request_ = outer_request;
}

continuation role_base::resolve(member_continuation then) const {
  if (then.key == member_key{})
    return {};
  return {handlers_.name_of(then), std::move(then.kept)};
}

continuation role_base::bind(continuation then) const {
  if (!then.handler.empty())
    handlers_.handler(then.handler);
  if (!then.request)
    then.request = current_request_;
  return then;
}

void role_base::resume(continuation then, event result) {
  if (then.handler.empty() || is_finished())
    return;
  result.kept = std::move(then.kept);
  result.request = then.request;
  result.batches.is_withheld = !node_.has_batch_statistics();
  call(then.handler, result);
}

void role_base::continue_after(pending_wait wait) {
  if (is_finished())
    return;
  // A required wait that lacks answers fails the run. Prefer to name a node
  // that is known to be unavailable, since the others may only be slow.
  auto quorum = wait.options.quorum;
  if (wait.options.required && !wait.missing.empty()
      && (quorum == 0 || wait.answers < quorum)) {
    auto culprit = std::ranges::find_if_not(
      wait.missing, [&](node_id id) { return channel_.is_available(id); });
    auto from = culprit != wait.missing.end() ? *culprit : wait.missing[0];
    if (auto peer = channel_.find(from);
        wait.awaits == pending_wait::type::reply && peer && peer->is_closed)
      wait.failure += "; call finish() in the callback neighbor_finished, or "
                      "set the request's option 'required' to false";
    else if (node_.now() >= wait.offline_time(from))
      wait.failure += "; set the option 'required' to false, and handle a "
                      "missing answer";
    fail(error_code::deadline_passed,
         fmt::format("node {} timed out after {:.3f} s waiting for {} from "
                     "node {}: {}",
                     node_.id(), to_seconds(node_.now() - wait.since),
                     wait.describe(), from, wait.failure));
    return;
  }
  event result;
  for (auto id : wait.missing)
    if (node_.now() >= wait.offline_time(id))
      result.dropouts.push_back(id);
  result.missing = std::move(wait.missing);
  result.received.reserve(wait.received.size());
  for (const auto& content : std::exchange(wait.received, {}))
    result.received.push_back(decode(content));
  if (wait.awaits == pending_wait::type::reply && !result.received.empty())
    static_cast<message&>(result)
      = std::move(std::exchange(result.received, {}).front());
  wait.request = {}; // it may refer to an old version of the parameters
  resume(std::move(wait.then), std::move(result));
}

// -- the node -----------------------------------------------------------------

void role_base::set_weights(const at::Tensor& value) {
  require_like(value, weights_handle(), "the argument of set_weights");
  node_.parameters().weights().adopt(value.contiguous());
}

void role_base::set_buffers(const at::Tensor& value) {
  require_like(value, buffers(), "the argument of set_buffers");
  node_.parameters().buffers().adopt(value.contiguous());
}

const at::Tensor& role_base::last_gradient() const {
  if (!has_last_gradient())
    throw error("last_gradient is not available while a computation is "
                "pending; use it before the computation starts");
  return node_.parameters().gradient().read();
}

void role_base::optimizer_step(const at::Tensor& direction) {
  if (direction.defined())
    require_like(direction, weights_handle(), "the argument of optimizer_step");
  else if (!has_last_gradient())
    last_gradient(); // throws
  if (computation_ && computation_->is_function())
    throw error(fmt::format("the pending function '{}' has the optimizer; step "
                            "it there, or in its continuation",
                            computation_->function));
  ++optimizer_steps_;
  node_.optimizer_step(direction.defined() ? direction.contiguous()
                                           : direction);
}

void role_base::require_optimizer_state(const std::string& name) const {
  auto names = node_.optimizer().state_names();
  if (names.empty())
    throw error(fmt::format("the optimizer has no state, so there is no '{}'; "
                            "use one with momentum, such as adam",
                            name));
  if (!names.contains(name))
    throw error(fmt::format("the optimizer has no state '{}'; it has {}", name,
                            fmt::join(names, ", ")));
}

at::Tensor role_base::optimizer_state(const std::string& name) const {
  require_optimizer_state(name);
  auto result = at::zeros_like(weights());
  node_.optimizer().read_state(name, result);
  return result;
}

void role_base::set_optimizer_state(const std::string& name,
                                    const at::Tensor& value) {
  require_optimizer_state(name);
  require_like(value, weights(), "the argument of set_optimizer_state");
  if (computation_ && !is_applying_gradient_)
    throw error("cannot set the optimizer's state while a computation is "
                "pending; set it before, or in the continuation");
  node_.optimizer().write_state(name, value);
}

void role_base::log_metric(const std::string& name, double value) {
  if (!node_.releases_diagnostics()) // snapshots have the logged values too
    return node_.note(
      fmt::format("[privacy] withholds the protocol metric '{}'", name));
  auto i = std::ranges::find(logged_, name, &metric_value::name);
  if (i != logged_.end())
    i->value = value;
  else
    logged_.push_back({name, "", 0, value});
}

std::vector<metric_value> role_base::metrics() {
  std::vector<metric_value> result;
  for (auto group : groups_)
    group->add_metrics(result);
  add_metrics(result);
  // The metrics of further codecs are named after their messages.
  for (auto is_first = true; const auto& kind : handlers_.messages()) {
    if (kind.options.codec == nullptr)
      continue;
    auto own = result.size();
    kind.options.codec->add_metrics(result);
    for (; !is_first && own < result.size(); ++own)
      result[own].name.insert(0, kind.name + "_");
    is_first = false;
  }
  result.insert(result.end(), logged_.begin(), logged_.end());
  return result;
}

// -- computation --------------------------------------------------------------

void role_base::gradient(continuation then) {
  begin_computation({.then = bind(std::move(then))});
}

void role_base::repeat_gradient(continuation then) {
  begin_computation({.use = computation::purpose::repetition,
                     .then = bind(std::move(then)),
                     .options = {.same_batch = true}});
}

void role_base::train(int64_t steps, continuation then, std::string update) {
  if (!update.empty())
    handlers_.handler(update);
  begin_computation({.use = computation::purpose::training,
                     .remaining = steps,
                     .then = bind(std::move(then)),
                     .update = std::move(update)});
}

void role_base::train_round(continuation then) {
  begin_computation({.use = computation::purpose::training,
                     .then = bind(std::move(then)),
                     .is_round = true});
}

void role_base::compute(std::string function, named_values arguments,
                        const function_options& options, continuation then) {
  begin_computation({.use = computation::purpose::function,
                     .then = bind(std::move(then)),
                     .function = std::move(function),
                     .arguments = std::move(arguments),
                     .options = options});
}

std::string role_base::locate_function(const std::string&) const {
  throw error("only a Python protocol can run a function with the model");
}

void role_base::evaluate(int64_t batches, continuation then) {
  if (!node_.has_batch_statistics())
    throw input_error("the protocol evaluates the loss on training data, which "
                      "[privacy] withholds; use a protocol that needs only "
                      "gradients");
  begin_computation({.use = computation::purpose::evaluation,
                     .remaining = batches,
                     .then = bind(std::move(then))});
}

void role_base::occupy(program_work work, continuation then) {
  if (computation_)
    throw error("cannot run a program's work while a computation is pending");
  computation_
    = {.use = computation::purpose::program, .then = bind(std::move(then))};
  computing_since_ = node_.now();
  node_.compute(std::move(work));
}

void role_base::begin_computation(computation work) {
  if (work.remaining < 1)
    throw error(fmt::format("cannot compute {} batches; at least 1 is needed",
                            work.remaining));
  // Only the functions of `compute` may queue up with other work. `begin_now`
  // refuses any other second computation.
  auto has_only_functions
    = (!computation_ || computation_->is_function())
      && std::ranges::all_of(queued_, &computation::is_function);
  if (!has_computation() || !(work.is_function() || has_only_functions))
    return begin_now(std::move(work));
  auto place = work.options.same_batch ? queued_.begin() : queued_.end();
  queued_.insert(place, std::move(work));
  begin_queued();
}

void role_base::begin_queued() {
  if (computation_ || queued_.empty())
    return;
  auto work = std::move(queued_.front());
  queued_.erase(queued_.begin());
  begin_now(std::move(work));
}

void role_base::begin_now(computation work) {
  handler_scope scope{node_}; // the handler has made its change by now
  // Drawing a new batch ends the previous step. Counting it this late lets an
  // evaluation see all that the role has done with that step's gradient.
  if (has_uncounted_step_ && !work.options.same_batch
      && work.options.batches > 0)
    finish_step();
  if (computation_)
    throw error(fmt::format("cannot start a computation before the pending one "
                            "has continued with '{}'",
                            computation_->then.handler));
  if (is_finished())
    return;
  if (work.use == computation::purpose::training)
    for (; work.remaining > 1 && is_catching_up(); --work.remaining)
      finish_step();
  computation_ = std::move(work);
  request_computation();
}

void role_base::request_computation() {
  computation_->is_deferred = is_held_;
  if (is_held_)
    return;
  computing_since_ = node_.now();
  const auto& own = *computation_;
  model_work work{.local_steps = plain_steps(),
                  .same_batch = own.options.same_batch,
                  .only_evaluates
                  = own.use == computation::purpose::evaluation};
  if (own.is_function()) {
    work.function = {locate_function(own.function)};
    for (const auto& [name, value] : own.arguments.fields())
      work.function->arguments.push_back({name, value});
    work.batches = own.options.batches;
    work.cost = own.options.cost;
    return node_.compute(std::move(work));
  }
  node_.compute(std::move(work));
  for_each_part("begin_gradient",
                [](role_part& part) { part.begin_gradient(); });
}

void role_base::hold_computation(bool is_held) {
  is_held_ = is_held;
  if (computation_ && computation_->is_deferred && !is_finished())
    request_computation();
}

void role_base::interrupt(continuation then) {
  queued_.clear();
  has_uncounted_step_ = false;
  if (!is_computing()) {
    computation_.reset();
    after({}, std::move(then));
    return;
  }
  // The running computation cannot be stopped. Mark it, so that its result is
  // discarded on arrival.
  computation_
    = {.use = computation::purpose::interrupted, .then = bind(std::move(then))};
}

bool role_base::trains_on_gradient() const noexcept {
  using purpose = computation::purpose;
  return !computation_ || computation_->use == purpose::gradient
         || computation_->use == purpose::training
         || computation_->use == purpose::function;
}

int64_t role_base::plain_steps() const {
  if (!computation_ || computation_->use != computation::purpose::training
      || !computation_->update.empty())
    return 0;
  return computation_->is_round ? std::max<int64_t>(1, steps_left_in_round())
                                : computation_->remaining;
}

int64_t role_base::undisturbed_steps() const {
  return channel_.has_waits() ? 0 : plain_steps();
}

bool role_base::is_within_round() const {
  if (!computation_ || computation_->use != computation::purpose::training)
    return std::ranges::any_of(groups_, &role_part::has_steps_to_count);
  // Training for the whole run is not a round, because nothing follows it.
  return computation_->is_round
         || computation_->batches.steps + computation_->remaining
              < node_.steps_total();
}

void role_base::take_local_step() {
  auto terms = correction();
  optimizer_step(terms.center.defined()
                   ? terms.direction(weights(), last_gradient())
                   : at::Tensor{});
  if (terms.drift.defined())
    node_.parameters().weights().writable().sub_(
      terms.drift.mul(node_.optimizer().learning_rate()));
}

void role_base::announce_step(const gradient_ready& batch) {
  has_uncounted_step_ = true;
  for (const auto& kind : handlers_.messages())
    if (kind.options.codec != nullptr)
      kind.options.codec->observe(batch);
  for_each_part("observe", [&](role_part& part) { part.observe(batch); });
}

void role_base::take_gradient(const gradient_ready& batch) {
  using purpose = computation::purpose;
  if (!computation_ || is_finished())
    return;
  gradient_time_ = node_.now() - computing_since_;
  computation_->batches.add(batch);
  auto use = computation_->use;
  // Apply the gradient: by a plain optimizer step, unless the task has already
  // taken it, or by the role's own `update` handler.
  is_applying_gradient_ = true;
  if (auto steps = plain_steps(); steps > 0) {
    computation_->remaining = steps;
    if (!batch.is_applied)
      take_local_step();
  }
  if (trains_on_gradient())
    announce_step(batch);
  if (use == purpose::training && !computation_->update.empty()) {
    event argument;
    argument.batches = computation_->batches;
    argument.batches.is_withheld = !node_.has_batch_statistics();
    argument.kept = computation_->then.kept;
    argument.request = computation_->then.request;
    call(std::string{computation_->update}, argument);
  }
  is_applying_gradient_ = false;
  // Continue with the next batch. After the last one, leave its step uncounted
  // and run the continuation.
  auto is_training = use == purpose::training;
  if (--computation_->remaining > 0 && !(is_training && node_.is_last_step())) {
    if (!is_training || finish_step())
      request_computation();
    return;
  }
  end_computation();
}

void role_base::end_computation(named_values values) {
  auto done = *std::exchange(computation_, std::nullopt);
  event result;
  result.values = std::move(values);
  result.batches = done.batches;
  resume(std::move(done.then), std::move(result));
  begin_queued();
}

// -- phases -------------------------------------------------------------------

/// A phase is the set of pending operations. A node on a ring copies it from
/// another node in order to continue at the same point of the algorithm.
std::optional<role_base::phase> role_base::current_phase() const {
  if (is_counting_step_)
    return std::nullopt;
  return phase{computation_, channel_.copy_waits(), has_uncounted_step_,
               has_last_gradient() ? last_gradient() : at::Tensor{}, queued_};
}

void role_base::leave_phase(continuation then) {
  channel_.cancel_all();
  interrupt(std::move(then));
}

void role_base::enter_phase(phase other) {
  computation_ = std::move(other.work);
  queued_ = std::move(other.queued);
  if (computation_)
    computation_->is_deferred = true;
  channel_.adopt_waits(std::move(other.waits));
  has_uncounted_step_ = other.has_uncounted_step;
  if (other.gradient.defined()) {
    require_like(other.gradient, weights(), "the gradient of another node");
    node_.parameters().gradient().adopt(std::move(other.gradient));
  }
}

void role_base::phase::visit_state(state_visitor& visitor, node_context& node) {
  visit_value(visitor, "work", work);
  visit_list(visitor, "queued", queued);
  visit_list(visitor, "waits", waits, {},
             [&](const std::string& index, pending_wait& wait) {
               visitor.enter(index);
               wait.visit_state(visitor, node);
               visitor.leave();
             });
  visit_value(visitor, "has_uncounted_step", has_uncounted_step);
  visit_value(visitor, "gradient", gradient);
}

// -- the end of training ------------------------------------------------------

bool role_base::finish_step() {
  has_uncounted_step_ = false;
  if (is_finished())
    return false;
  if (node_.is_last_step()
      && std::ranges::any_of(groups_, &role_part::delays_last_step))
    return false;
  // On a lossy network, postpone the last step until the peers have
  // acknowledged this node's messages; see `end_if_drained`.
  is_counting_step_ = true;
  if (node_.is_last_step() && node_.communication().loses_messages)
    begin_ending(ending::last_step);
  else if (!node_.finish_step())
    begin_ending(ending::unannounced);
  is_counting_step_ = false;
  return !is_finished();
}

void role_base::finish() {
  begin_ending(ending::early);
}

void role_base::fail(error_code code, const std::string& text) {
  node_.fail(code, text);
  ending_ = ending::done;
  channel_.begin_closing();
}

void role_base::begin_ending(ending how) {
  if (is_finished())
    return;
  ending_ = how;
  channel_.begin_closing();
}

void role_base::end_if_drained() {
  if (ending_ == ending::none || ending_ == ending::done
      || (ending_ != ending::unannounced && !channel_.is_drained()))
    return;
  auto how = std::exchange(ending_, ending::done);
  if (how == ending::last_step)
    static_cast<void>(node_.finish_step());
  else if (how == ending::early)
    node_.finish();
  channel_.close(announces_end_ ? node_.out_neighbors()
                                : std::vector<node_id>{});
}

// -- messages -----------------------------------------------------------------

codec* role_base::codec_of(std::string_view kind) const noexcept {
  auto declared = handlers_.find_message(kind);
  return declared != nullptr ? declared->options.codec : nullptr;
}

bool role_base::is_encoded_per_edge(std::string_view kind) const {
  auto compression = codec_of(kind);
  return compression != nullptr && compression->is_per_edge();
}

bool role_base::drop_if_repairing(std::string_view kind) {
  if (!is_encoded_per_edge(kind))
    return false;
  if (current_request_)
    reply(current_request_);
  return true;
}

protocol_message role_base::encode(node_id to, std::string kind,
                                   named_values values,
                                   const send_options& options) {
  if (!options.permit && protects_clients(node_.privacy()))
    throw error(fmt::format(
      "the message '{}' would bypass client-level privacy; use only the gather "
      "of the client group and upload, or privacy.level = \"sample\"",
      kind));
  if (auto compression = codec_of(kind);
      compression != nullptr && !values.empty())
    values = compression->encode(to, std::move(values));
  protocol_message result{.kind = std::move(kind), .body = to_body(values)};
  if (options.version) {
    result.flags |= protocol_message::versioned;
    result.stamp.version = *options.version;
  }
  if (options.outlives_edge)
    result.flags |= protocol_message::outlives_edge;
  return result;
}

message role_base::decode(const protocol_message& content) {
  const auto& stamp = content.stamp;
  message result{stamp.source, stamp.step, stamp.version, content.number};
  if (content.purpose == message_purpose::post)
    result.tag = content.detail;
  try {
    result.values = to_values(content.body, weights_handle().device());
    if (auto declared = handlers_.find_message(content.kind)) {
      const auto& [fields, compression] = declared->options;
      if (compression != nullptr)
        compression->decode(result);
      if (fields
          && !(result.values.empty() && is_encoded_per_edge(content.kind)))
        check_fields(result.values, *fields);
    }
  } catch (...) {
    rethrow_attributed(protocol_name_,
                       fmt::format("the '{}' message from node {}",
                                   content.label(), stamp.source));
  }
  return result;
}

/// Returns when the connection with `peer` ends, because one of the two nodes
/// is a federated client that goes offline; perhaps now, or never.
role_base::duration role_base::offline_time(node_id peer) const {
  const auto* times = node_.availability();
  if (times == nullptr)
    return online_times::never;
  // While a client serves a request, its sender decides whether it is online.
  // On the real clock, the two may disagree for a moment.
  auto own = channel_.is_open(current_request_) ? no_node : node_.id();
  return std::min(times->offline_from(own, node_.now()),
                  times->offline_from(peer, node_.now()));
}

wait_id role_base::start_wait(pending_wait wait, continuation then) {
  wait.then = bind(std::move(then));
  // `expect` only watches for a failure, and being offline is none.
  if (wait.awaits != pending_wait::type::any_message)
    for (const auto& [id, member] : wait.members)
      if (auto time = offline_time(id); time != online_times::never)
        wait.offline_at[id] = time.count();
  return is_finished() ? 0 : channel_.start(std::move(wait), gradient_time_);
}

void role_base::send(node_id to, std::string handler, named_values values,
                     const send_options& options) {
  if (node_.now() < offline_time(to))
    channel_.send(to,
                  encode(to, std::move(handler), std::move(values), options));
}

wait_id role_base::request(node_id to, std::string handler, named_values values,
                           continuation then, const wait_options& options,
                           const send_options& sending) {
  pending_wait wait{.awaits = pending_wait::type::reply,
                    .kind = handler,
                    .options = options,
                    .request = encode(to, handler, std::move(values), sending)};
  wait.members[to];
  return start_wait(std::move(wait), std::move(then));
}

wait_id role_base::gather(const std::vector<node_id>& group,
                          std::string handler, named_values values,
                          continuation then, const wait_options& options,
                          const send_options& sending) {
  auto each
    = is_encoded_per_edge(handler) ? std::exchange(values, {}) : named_values{};
  std::vector<addressed_values> members;
  for (auto id : group)
    members.push_back({id, each});
  return gather_each(std::move(members), std::move(handler), std::move(values),
                     std::move(then), options, sending);
}

wait_id role_base::gather_each(std::vector<addressed_values> group,
                               std::string handler, named_values shared,
                               continuation then, const wait_options& options,
                               const send_options& sending) {
  auto encodes_each = shared.empty();
  pending_wait wait{.awaits = pending_wait::type::replies,
                    .kind = handler,
                    .options = options,
                    .request
                    = encode(no_node, handler, std::move(shared), sending)};
  for (auto& [to, values] : group)
    wait.members[to].request
      = encodes_each ? encode(to, handler, std::move(values), {}).body
                     : to_body(values);
  return start_wait(std::move(wait), std::move(then));
}

void role_base::reply(const request_id& request, named_values values,
                      std::string kind, const send_options& options) {
  if (!request)
    throw error("cannot reply: this handler is not answering a request");
  if (auto peer = channel_.find(request.from);
      peer != nullptr && peer->has_answered(request.number))
    throw error(fmt::format("second reply to one request of node {}; reply "
                            "once, and then remove the request from the state",
                            request.from));
  if (channel_.is_open(request))
    channel_.reply(request, encode(request.from, std::move(kind),
                                   std::move(values), options));
}

void role_base::post(const std::vector<node_id>& to, const std::string& kind,
                     int64_t round, named_values values, bool best_effort,
                     const send_options& options) {
  auto content_for = [&](node_id id) {
    auto content = encode(id, kind, values, options);
    content.number = round;
    content.detail = options.tag;
    if (best_effort)
      content.flags |= protocol_message::best_effort;
    return content;
  };
  std::optional<protocol_message> shared;
  if (!is_encoded_per_edge(kind))
    shared = content_for(no_node);
  for (auto id : to)
    if (!node_.view() || channel_.is_reachable(id))
      channel_.post(id, shared ? *shared : content_for(id));
}

wait_id role_base::collect(const std::vector<node_id>& from, std::string kind,
                           int64_t round, continuation then,
                           const wait_options& options) {
  pending_wait wait{.awaits = pending_wait::type::posts,
                    .kind = std::move(kind),
                    .round = round,
                    .options = options};
  for (auto id : from)
    wait.members[id];
  return start_wait(std::move(wait), std::move(then));
}

wait_id role_base::exchange(const std::vector<node_id>& group,
                            const std::string& kind, int64_t round,
                            named_values values, continuation then,
                            const wait_options& options) {
  post(group, kind, round, std::move(values), options.best_effort);
  return collect(group, kind, round, std::move(then), options);
}

wait_id role_base::after(duration delay, continuation then) {
  if (delay.count() > 0 && awaits_all_clients(node_.privacy()))
    throw error("a timer would reveal the secret sample of client-level "
                "privacy; remove it, or set privacy.noise_at = \"clients\"");
  return start_wait({.options = {.deadline = delay}}, std::move(then));
}

wait_id role_base::expect(node_id from, std::string what) {
  pending_wait wait{.awaits = pending_wait::type::any_message,
                    .kind = std::move(what)};
  wait.members[from];
  return start_wait(std::move(wait), {});
}

// -- state --------------------------------------------------------------------

void role_base::computation::visit_state(state_visitor& visitor) {
  visit_value(visitor, "use", use);
  visit_value(visitor, "remaining", remaining);
  visit_nested(visitor, "then", then);
  visitor.bytes("update", update);
  visit_nested(visitor, "batches", batches);
  visit_value(visitor, "is_deferred", is_deferred);
  visit_value(visitor, "is_round", is_round);
  if (use == purpose::repetition || use == purpose::function)
    visit_value(visitor, "same_batch", options.same_batch);
  if (use != purpose::function)
    return;
  visitor.bytes("function", function);
  visit_nested(visitor, "arguments", arguments);
  visit_value(visitor, "cost", options.cost);
  visit_value(visitor, "batch_count", options.batches);
}

void role_base::share_state(state_visitor& visitor) {
  state_.visit_copied(visitor);
  for (auto group : groups_)
    group->share_phase(visitor);
}

void role_base::visit_retained_state(state_visitor& visitor) {
  state_.visit_retained(visitor);
}

void role_base::visit_state(state_visitor& visitor) {
  visitor.enter("state");
  state_.visit(visitor);
  visitor.leave();
  // The channel has the secret sample and the uploads. After a restore,
  // `client_group` repeats the pending round instead.
  if (saves_only_released(node_.privacy()))
    return node_.visit_serialized(visitor, "logged", logged_);
  visit_nested(visitor, "channel", channel_);
  visit_unless_zero(visitor, "ignored_losses", ignored_losses_);
  // Most clients of a large federated run never compute.
  auto is_used = computation_ || has_uncounted_step_ || !logged_.empty()
                 || computing_since_.count() > 0 || gradient_time_.count() > 0
                 || is_held_ || is_finished() || is_late_joiner_;
  visit_value(visitor, "is_used", is_used);
  if (!is_used)
    return;
  visit_value(visitor, "computation", computation_);
  visit_list(visitor, "queued", queued_);
  visit_value(visitor, "is_held", is_held_);
  visit_value(visitor, "has_uncounted_step", has_uncounted_step_);
  visit_value(visitor, "computing_since", computing_since_);
  visit_value(visitor, "gradient_time", gradient_time_);
  node_.visit_serialized(visitor, "logged", logged_);
  visit_value(visitor, "ending", ending_);
  visit_value(visitor, "is_late_joiner", is_late_joiner_);
  visit_value(visitor, "joined_step", joined_step_);
}

} // namespace caps
