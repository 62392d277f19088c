// The operations that every node of a Python protocol has, such as `node.train`
// and `node.send`. `define` and `define_query` offer them to one call of a
// Python handler, which runs in a subprocess. An operation's `then` names the
// handler that gets its result. A read-only call gets only the queries.

#include "runtime/bridge/protocols/role_operations.hpp"

#include "actors/node/privacy_budget.hpp"

#include <fmt/format.h>

namespace caps {

namespace {

/// Whether to hide the clock from the protocol. With client-level privacy, the
/// duration of a round would reveal the secret sample of clients.
bool withholds_time(node_context& node) {
  return node.privacy() != nullptr
         && node.privacy()->config().mode == privacy_mode::server;
}

/// Returns whether the node can send to `peer`. With elastic membership
/// (`view()` is set), a neighbor may have left. Without it, an unreachable peer
/// is a bug in the protocol, and this function throws.
bool reaches(const dynamic_role& owner, node_id peer) {
  if (!owner.peers().is_reachable(peer) && !owner.node().view())
    throw error(fmt::format("node {} is not a neighbor of node {}", peer,
                            owner.node().id()));
  return owner.peers().is_reachable(peer);
}

void offer_queries(method_call& call, dynamic_role& owner) {
  auto& node = owner.node();
  call.bind(
    "node.last_gradient",
    [&] {
      return owner.has_last_gradient() ? owner.last_gradient() : at::Tensor{};
    },
    [&](const at::Tensor& next) { node.parameters().gradient().adopt(next); });
  call.define_query<protocol_wire::get_progress>(
    [&](const auto&) { return progress_of(owner); });
  call.define_query<protocol_wire::in_neighbors>([&](const auto&) {
    std::map<node_id, double> result;
    for (const auto& [id, weight] : node.in_neighbors())
      result.emplace(id, weight);
    return result;
  });
  call.define_query<protocol_wire::out_neighbors>(
    [&](const auto&) { return node.out_neighbors(); });
  call.define_query<protocol_wire::is_available>([&](const auto& request) {
    return owner.peers().is_available(request.node);
  });
  call.define_query<protocol_wire::optimizer_state>(
    [&](const auto& request) { return owner.optimizer_state(request.name); });
  call.define<protocol_wire::set_optimizer_state>([&](const auto& request) {
    owner.set_optimizer_state(request.name, call.tensor(request.value));
  });
  call.define<protocol_wire::log_metric>([&](const auto& request) {
    owner.log_metric(request.name, request.value);
  });
}

void offer_computations(method_call& call, dynamic_role& owner) {
  call.define<protocol_wire::gradient>([&](const auto& request) {
    if (request.same_batch)
      owner.repeat_gradient(continuation_of(call, request.then));
    else
      owner.gradient(continuation_of(call, request.then));
  });
  call.define<protocol_wire::compute>([&](const auto& request) {
    function_options options{request.cost, request.batches, request.same_batch};
    owner.compute(request.method, call.values(request.values), options,
                  continuation_of(call, request.then));
  });
  call.define<protocol_wire::train>([&](const auto& request) {
    owner.train(request.steps, continuation_of(call, request.then),
                request.update);
  });
  call.define<protocol_wire::evaluate>([&](const auto& request) {
    owner.evaluate(request.batches ? *request.batches
                                   : owner.node().steps_per_pass(),
                   continuation_of(call, request.then));
  });
  call.define<protocol_wire::interrupt>([&](const auto& request) {
    owner.interrupt(continuation_of(call, request.then));
  });
  call.define<protocol_wire::finish_step>(
    [&](const auto&) { return owner.finish_step(); });
  call.define<protocol_wire::finish>([&](const auto&) { owner.finish(); });
}

void offer_messages(method_call& call, dynamic_role& owner) {
  call.define<protocol_wire::send>([&](const auto& request) {
    if (reaches(owner, request.to))
      owner.send(request.to, request.handler, call.values(request.values));
  });
  call.define<protocol_wire::request>([&](const auto& request) {
    return owner.request(
      request.to, request.handler, call.values(request.values),
      continuation_of(call, request.then),
      with_limits(request.limits, {.required = request.required}));
  });
  call.define<protocol_wire::gather>([&](const auto& request) {
    return owner.gather(
      request.nodes, request.handler, call.values(request.values),
      continuation_of(call, request.then), with_limits(request.limits));
  });
  call.define<protocol_wire::post>([&](const auto& request) {
    auto receivers = request.nodes;
    std::erase_if(receivers,
                  [&](node_id peer) { return !reaches(owner, peer); });
    owner.post(receivers, request.kind, request.round,
               call.values(request.values), request.best_effort);
  });
  call.define<protocol_wire::collect>([&](const auto& request) {
    return owner.collect(
      request.nodes, request.kind, request.round,
      continuation_of(call, request.then),
      with_limits(request.limits, {.best_effort = request.best_effort}));
  });
  call.define<protocol_wire::after>([&](const auto& request) {
    if (withholds_time(owner.node()))
      throw error("a timer would reveal the secret sample of client-level "
                  "privacy; remove it, or set privacy.noise_at = \"clients\"");
    return owner.after(std::chrono::nanoseconds{request.nanoseconds},
                       continuation_of(call, request.then));
  });
  call.define<protocol_wire::cancel>(
    [&](const auto& request) { owner.cancel(request.wait); });
}

/// Defines an operation that always fails. During a round, a client's role
/// replaces this definition with the real one.
template <class Operation>
void refuse_outside_round(method_call& call) {
  call.define<Operation>([](const Operation&) -> typename Operation::result {
    throw error(fmt::format("node.{} is available only in the handlers that "
                            "answer node.clients.gather",
                            record_name<Operation>()));
  });
}

protocol_wire::received_message bind_message(method_call& call,
                                             const std::string& label,
                                             const message& content) {
  return {.content = {label, call.bind(label, content.values)},
          .sender = content.from,
          .step = content.step,
          .version = content.version,
          .round = content.round};
}

} // namespace

continuation continuation_of(method_call& call,
                             const protocol_wire::continuation& then) {
  return {then.handler, call.values(then.kept)};
}

wait_options with_limits(const protocol_wire::wait_limits& limits,
                         wait_options defaults) {
  defaults.quorum = limits.quorum.value_or(defaults.quorum);
  defaults.grace = std::chrono::nanoseconds{limits.grace_nanoseconds};
  if (limits.deadline_nanoseconds)
    defaults.deadline = std::chrono::nanoseconds{*limits.deadline_nanoseconds};
  return defaults;
}

protocol_wire::progress progress_of(const dynamic_role& owner) {
  protocol_wire::progress result{.step = owner.step(),
                                 .round = owner.node().round(),
                                 .learning_rate
                                 = owner.node().optimizer().learning_rate(),
                                 .is_finished = owner.is_finished(),
                                 .is_computing = owner.is_computing()};
  if (!withholds_time(owner.node()))
    result.now = to_seconds(owner.node().now());
  return result;
}

void offer_operations(method_call& call, dynamic_role& owner) {
  offer_queries(call, owner);
  offer_computations(call, owner);
  offer_messages(call, owner);
  refuse_outside_round<protocol_wire::local_steps>(call);
  refuse_outside_round<protocol_wire::was_accepted>(call);
  refuse_outside_round<protocol_wire::upload>(call);
}

protocol_wire::event bind_event(method_call& call, const event& cause) {
  protocol_wire::event result{.cause = bind_message(call, "event", cause),
                              .missing = cause.missing,
                              .kept = call.bind("event.kept", cause.kept),
                              .steps = cause.batches.steps,
                              .samples = cause.batches.samples};
  for (const auto& content : cause.received)
    result.received.push_back(bind_message(
      call, fmt::format("event.received[{}]", result.received.size()),
      content));
  if (cause.request)
    result.request = {cause.request.from, cause.request.number};
  if (!cause.batches.is_withheld)
    result.correct = cause.batches.correct;
  // Compute the loss only if it is read, because reading a loss that [privacy]
  // withholds is an error.
  call.bind("event.loss", [&cause] {
    return named_values::field{"", cause.batches.loss()}.value;
  });
  return result;
}

} // namespace caps
