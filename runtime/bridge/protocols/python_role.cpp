// Runs the handlers of a user's `caps_runtime.Protocol` on one node. Each
// handler is one call into a Python subprocess, during which it starts
// operations such as training or sending. This base class also ends runs that
// would hang: an idle node, or handlers that never count a step. A view is a
// change of the set of live nodes, and a passive node only serves others.

#include "runtime/bridge/protocols/python_role.hpp"

#include "actors/protocols/core/attributed.hpp"
#include "runtime/bridge/protocols/python_algorithms.hpp"
#include "runtime/bridge/protocols/role_operations.hpp"

#include <ATen/ops/cat.h>

#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace caps {

namespace {

/// The callbacks of `role_part` that a class may define. They run as handlers
/// of their own, because a view can begin in the middle of a method.
constexpr std::array python_callbacks{"enter_view", "lose", "regain",
                                      "neighbor_finished"};

/// Splits the parameters in the same way on all nodes, also on those that have
/// no outer optimizer.
std::vector<element_range>
python_fragments(node_context& node, const role_class& code,
                 const compressor_choice* compression) {
  auto whole_tensors = code.traits().fragment_count > 1
                       && ((compression != nullptr
                            && compression->factory().needs_whole_tensors())
                           || task_outer_optimizer(node) != nullptr);
  return code.fragments_of(node.parameters().layout(), whole_tensors);
}

} // namespace

// -- declarations -------------------------------------------------------------

python_role::python_role(node_context& node, const role_class& code,
                         const setup& own)
  : dynamic_role(node, code.code().name()), code_(code), setup_(own),
    fragments_(python_fragments(node, code, own.compression)),
    calls_(code.handlers().size()) {
  code.code().start();
  attributed(protocol_name(), "its declaration", [this] {
    declare_state(setup_.state);
    declare_messages();
  });
  for (auto name : python_callbacks)
    on(fmt::format("python.{}", name),
       [this, name](const event& timer) { run_callback(name, timer); });
  on("python.watch", [this] { watch_neighbors(); });
  declared_state().add_visited(
    "python",
    [this](state_visitor& visitor) {
      visit_value(visitor, "handlers_in_step", handlers_in_step_);
      visit_value(visitor, "updates_in_step", updates_in_step_);
      visitor.integers("watches", watches_);
      visitor.integers("calls", calls_);
      calls_.resize(code_.handlers().size());
    },
    {.undone_with_round = false});
}

void python_role::declare_state(const std::string& attribute) {
  auto fields = code_.code().state(attribute);
  state_ = {fields, /*per_neighbor=*/false};
  auto policy = [this](std::optional<bool> is_copied) {
    return state_policy{.copied_on_join = is_copied,
                        .retained = setup_.retains_state};
  };
  for (const auto& [field, value] : state_.entries())
    state(field.name, state_.buffer(field.name), policy(field.copied_on_join));
  std::erase_if(fields, [](const auto& field) { return !field.per_neighbor; });
  if (!fields.empty()) {
    declared_state().add(
      "per_neighbor", edges_.emplace(node(), std::move(fields)), never_copied);
    declared_state().show([this](state_inspector& inspector) {
      edges_->show_neighbors(inspector);
    });
  }
  for (const auto& declared : code_.optimizers()) {
    if (declared.attribute != attribute)
      continue;
    auto of_task
      = declared.key == "outer" ? task_outer_optimizer(node()) : nullptr;
    auto added = optimizers_.try_emplace(declared.name, node(), declared.choice,
                                         std::move(of_task), fragments_);
    const auto& rules = added.first->second.rules();
    for (size_t i = 0; i < rules.size(); ++i)
      declared_state().add_optimizer(
        rules.size() == 1 ? declared.name
                          : fmt::format("{}.{}", declared.name, i),
        *rules[i], policy(node().role() == node_role::peer));
  }
}

void python_role::declare_messages() {
  auto options_of = [this](const std::string& kind) {
    message_options options{code_.fields_of(kind, weights().numel())};
    const auto& compressed = code_.traits().compressed_messages;
    if (std::ranges::contains(compressed, kind)
        && !setup_.compression->none()) {
      auto& added = codecs_.emplace_back(node(), setup_.compression->factory(),
                                         fragments_);
      state("compression." + kind, added, never_copied);
      options.codec = &added;
    }
    return options;
  };
  for (const auto& handler : code_.handlers()) {
    const auto& name = handler.name;
    auto function = [this, &name](const event& cause) { run(name, cause); };
    if (handler.is_remote)
      on_message(name, function, options_of(name));
    else
      on(name, function);
  }
  // Kinds of messages without a handler, as for `collect`, are declared too.
  for (const auto& kind : code_.traits().messages)
    if (std::ranges::none_of(code_.handlers(), [&](const auto& handler) {
          return handler.is_remote && handler.name == kind.first;
        }))
      declare_message(kind.first, options_of(kind.first));
}

at::Tensor python_role::reported_weights() {
  return reported_state(code_.traits().reported_weights);
}

at::Tensor python_role::reported_buffers() {
  return reported_state(code_.traits().reported_buffers);
}

at::Tensor python_role::reported_state(const std::string& name) const {
  if (name.empty() || std::string_view{setup_.state} != "state")
    return {};
  return state_[name];
}

std::string python_role::locate_function(const std::string& name) const {
  // The name may come from a snapshot or from another node.
  if (!code_.has_handler(name))
    throw error(fmt::format("the protocol has no method '{}'", name));
  return code_.code().locate(name);
}

// -- handlers -----------------------------------------------------------------

void python_role::start() {
  if (code_.has_handler(setup_.start))
    resume(setup_.start);
}

void python_role::run(const std::string& handler, const event& cause) {
  if (is_in_call_) {
    deferred_.emplace_back(handler, cause);
    return;
  }
  if (!prepare(handler, cause))
    return;
  cancel_watches();
  auto step_before = step();
  auto version = node().parameters().weights().version();
  call_python(handler, cause, method_call::access::read_write);
  require_progress(step_before,
                   node().parameters().weights().version() != version);
  // Run the handlers that were deferred meanwhile. Each of them enters this
  // function again, so only the outermost call empties the queue.
  if (std::exchange(is_draining_, true))
    return;
  while (!deferred_.empty()) {
    auto [name, next] = std::move(deferred_.front());
    deferred_.pop_front();
    continuation then{std::move(name), std::move(next.kept)};
    then.request = next.request;
    resume(std::move(then), std::move(next));
  }
  is_draining_ = false;
  handle_idleness();
}

named_values python_role::query(const std::string& method, const event& cause) {
  return attributed(protocol_name(), method, [&] {
    return call_python(method, cause, method_call::access::read_only);
  });
}

/// Calls a method of the class. Returns its values if the call is read-only,
/// and nothing otherwise.
named_values python_role::call_python(const std::string& method,
                                      const event& cause,
                                      method_call::access access) {
  const auto& handler
    = *std::ranges::find(code_.handlers(), method, &role_class::handler::name);
  state_.initialize(node().parameters());
  if (edges_)
    edges_->initialize();
  method_call call{method, access, weights().device()};
  std::vector<int64_t> fragment_ends;
  for (auto [offset, numel] : fragments_)
    fragment_ends.push_back(offset + numel);
  call.add_argument(
    protocol_wire::role_node{.common = bind_node(call, *this),
                             .attribute = setup_.state,
                             .progress = progress_of(*this),
                             .nodes = node().nodes(),
                             .steps_total = node().steps_total(),
                             .is_late_joiner = is_late_joiner(),
                             .fragment_ends = std::move(fragment_ends)});
  offer_state(call);
  offer_operations(call, *this);
  offer_reply(call);
  offer_group(call, cause);
  if (handler.takes_event)
    call.add_argument(bind_event(call, cause));
  auto& calls = calls_[static_cast<size_t>(&handler - code_.handlers().data())];
  if (access == method_call::access::read_only)
    return code_.code().message(call, node(), {step(), calls++});
  is_in_call_ = true;
  code_.code().run(call, node(), {step(), calls++});
  is_in_call_ = false;
  return {};
}

void python_role::offer_reply(method_call& call) {
  call.define<protocol_wire::reply>([&](const auto& request) {
    // Without an explicit request, answer the one that this handler belongs to.
    auto to = request.to ? request_id{request.to->sender, request.to->number}
                         : current_request();
    auto values = call.values(request.values);
    if (peers().is_open(to))
      complete_reply(to.from, values);
    reply(to, std::move(values), request.kind);
  });
}

/// Defines the operations on per-neighbor state, optimizers and aggregation.
void python_role::offer_state(method_call& call) {
  call.define_query<protocol_wire::state_of>([&](const auto& request) {
    node_id peer = request.neighbor;
    if (!edges_ || !peers().is_reachable(peer))
      throw error(edges_ ? fmt::format("node {} is not a neighbor", peer)
                         : "no state is declared with per_neighbor=True");
    // A view may remove the neighbor before the method returns.
    std::vector<std::string> names;
    for (const auto& [field, value] : edges_->of_neighbor(peer).entries()) {
      call.bind(
        fmt::format("node.state_of({})['{}']", peer, field.name),
        [this, peer, name = field.name] {
          return peers().is_reachable(peer) ? edges_->of_neighbor(peer)[name]
                                            : at::Tensor{};
        },
        [this, peer, name = field.name](const at::Tensor& next) {
          if (peers().is_reachable(peer))
            edges_->of_neighbor(peer).set(name, next);
        },
        field.start == initial::empty);
      names.push_back(field.name);
    }
    return names;
  });
  auto vector_at
    = [&](const protocol_wire::place& source, std::string_view name) {
        auto result = call.tensor(source);
        require_like(result, weights(), fmt::format("the argument '{}'", name));
        return result;
      };
  call.define<protocol_wire::outer_step>(
    [&](const auto& request) { return outer_step(call, request); });
  call.define<protocol_wire::aggregate>([this, vector_at](const auto& request) {
    std::vector<at::Tensor> vectors;
    for (const auto& source : request.vectors)
      vectors.push_back(
        vector_at(source, fmt::format("vectors[{}]", vectors.size())));
    auto center = vector_at(request.center, "center");
    flat_buffer mean{center};
    setup_.aggregation->aggregate(
      vectors, std::vector<int64_t>(vectors.size(), 1), mean);
    return mean.read();
  });
}

at::Tensor python_role::outer_step(method_call& call,
                                   const protocol_wire::outer_step& request) {
  auto& rule = optimizers_.at(request.optimizer);
  auto part = [this](const at::Tensor& whole, size_t fragment) {
    auto [offset, numel] = fragments_.at(fragment);
    return whole.narrow(0, offset, numel);
  };
  auto before = call.tensor(request.weights);
  auto direction = call.tensor(request.direction);
  auto like = request.fragment ? part(weights(), *request.fragment) : weights();
  require_like(before, like, "the argument 'weights'");
  require_like(direction, like, "the argument 'direction'");
  if (request.fragment || fragments_.size() == 1)
    return rule.stepped(request.fragment.value_or(0), before, direction);
  std::vector<at::Tensor> parts;
  for (size_t i = 0; i < fragments_.size(); ++i)
    parts.push_back(rule.stepped(i, part(before, i), part(direction, i)));
  return at::cat(parts);
}

// -- callbacks ----------------------------------------------------------------

void python_role::enter_view(const edge_changes& changes) {
  state_.enter_view(node().parameters());
  if (edges_)
    edges_->enter_view(changes);
  schedule_callback("enter_view");
}

/// Returns false, because nothing is reported here; the loss therefore marks
/// the run as degraded.
bool python_role::lose(node_id peer, const std::string&, error_code) {
  schedule_callback("lose", peer);
  return false;
}

bool python_role::regain(node_id peer) {
  schedule_callback("regain", peer);
  return false;
}

void python_role::neighbor_finished(node_id peer) {
  schedule_callback("neighbor_finished", peer);
}

void python_role::schedule_callback(const char* name, node_id peer) {
  // Without a handler, the callback is still needed for an idle node, which
  // must check again whether any neighbor can wake it.
  if (code_.has_handler(name) || !watches_.empty())
    after(duration::zero(), {fmt::format("python.{}", name),
                             {{"peer", static_cast<double>(peer)}}});
}

void python_role::run_callback(const char* name, const event& timer) {
  if (!code_.has_handler(name)) {
    cancel_watches();
    handle_idleness();
    return;
  }
  event cause;
  cause.from = static_cast<node_id>(timer.kept.scalar("peer"));
  resume(name, std::move(cause));
}

// -- runs that would not end --------------------------------------------------

void python_role::require_progress(int64_t step_before, bool has_updated) {
  constexpr int64_t updates_max = 100;
  auto is_server = node().role() == node_role::parameter_server;
  // A passive client or site may serve any number of requests without a step.
  if (step() != step_before || (setup_.is_passive && !is_server)) {
    handlers_in_step_ = updates_in_step_ = 0;
    return;
  }
  if (is_server && has_updated && ++updates_in_step_ > updates_max)
    throw error(fmt::format(
      "the server has changed its parameters {} times without counting a step, "
      "so the run would never end; call node.finish_step() after each update",
      updates_max));
  // The limit grows with the number of nodes, because a step may need a handler
  // for each of them.
  if (++handlers_in_step_ > 10'000 + 100 * int64_t{node().nodes()})
    throw error(fmt::format(
      "node {} has run {} handlers without counting a step, so the run would "
      "never end; train, or call node.finish_step() or node.finish()",
      id(), handlers_in_step_));
}

bool python_role::can_be_woken() const {
  return std::ranges::any_of(code_.handlers(), &role_class::handler::is_remote);
}

std::vector<node_id> python_role::all_neighbors() const {
  auto result = node().out_neighbors();
  for (const auto& sender : node().in_neighbors())
    if (!std::ranges::binary_search(node().out_neighbors(), sender.id))
      result.push_back(sender.id);
  return result;
}

void python_role::cancel_watches() {
  for (auto watch : std::exchange(watches_, {}))
    cancel(watch);
}

/// Decides what happens to a node that has no pending operation. If no message
/// can wake the node, the protocol has a bug. If a neighbor has finished and
/// none is available, the node finishes too. Otherwise it waits, and checks its
/// neighbors after the communication timeout.
void python_role::handle_idleness() {
  if (setup_.is_passive || is_finished() || !is_idle() || awaits_group())
    return;
  auto neighbors = all_neighbors();
  if (!can_be_woken() || neighbors.empty())
    throw error(fmt::format(
      "no operation is pending at node {} after {} of {} steps, so it would "
      "stay idle forever; start the next one, or call node.finish()",
      id(), step(), node().steps_total()));
  auto has_finished = [this](node_id peer) {
    auto record = peers().find(peer);
    return record != nullptr && record->is_closed;
  };
  if (std::ranges::any_of(neighbors, has_finished)
      && std::ranges::none_of(
        neighbors, [this](node_id peer) { return peers().is_available(peer); }))
    finish();
  else
    watches_ = {after(node().communication().timeout, "python.watch")};
}

/// Waits for a message from every available neighbor. The timeouts of these
/// waits then reveal lost neighbors, or a deadlock of idle nodes.
void python_role::watch_neighbors() {
  watches_.clear();
  for (auto peer : all_neighbors())
    if (peers().is_available(peer))
      watches_.push_back(
        expect(peer, "a message, with no operation of its own pending,"));
  if (watches_.empty())
    fail(error_code::node_lost,
         fmt::format("node {} is idle and has lost all its neighbors", id()));
}

} // namespace caps
