// Re-executes the nodes of a recorded run event by event, for the debugger
// and `replay --verify`. Only the nodes exist: the driver holds
// back every message and computation until its recorded event is due. A
// position is the sequence number of the last executed event, and a view is an
// agreed list of the live nodes.

#include "runtime/recording/replay/rerun.hpp"

#include "actors/node/messaging/actor_object.hpp"
#include "actors/observation/event_sink.hpp"
#include "actors/observation/start_sequence.hpp"
#include "messages/actors.hpp"
#include "models/io/state_archive.hpp"
#include "runtime/engine/execution/run_actors.hpp"
#include "runtime/engine/execution/spilling.hpp"

#include <caf/event_based_actor.hpp>
#include <caf/send.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <stdexcept>

namespace caps {

namespace {

/// A stub for the coordinator and the evaluator that drops all messages.
caf::behavior discarding_actor(caf::event_based_actor* self) {
  self->set_default_handler(caf::drop);
  return {[](caf::exit_msg&) {}};
}

caf::actor_system_config& configured(caf::actor_system_config& config,
                                     const run_plan& plan) {
  add_messages(config);
  plan.scenario.messages.configure(config);
  virtual_scheduler::configure(config);
  return config;
}

std::string node_snapshot_name(node_id id) {
  return fmt::format("the snapshot of node {}", id);
}

/// Returns a deep copy.
tensor_file copy_of(const tensor_file& original) {
  auto result = original;
  for (auto& tensor : result.tensors)
    tensor.value = tensor.value.clone();
  return result;
}

} // namespace

size_t rerun::snapshot::size_bytes() const {
  size_t result = 0;
  for (const auto& [id, state] : nodes)
    for (const auto& tensor : state.tensors)
      result += tensor.value.nbytes();
  return result;
}

rerun::rerun(const run_plan& plan, size_t threads, rerun_inputs inputs)
  : plan_(plan), spill_(spill_tensors(plan)), compute_(threads),
    driver_(plan.changes, {}),
    environment_(make_node_environment(plan, driver_.wrap_compute(compute_),
                                       nullptr, saved_states_)),
    system_(configured(config_, plan)),
    scheduler_(*virtual_scheduler::of(system_)),
    nodes_(plan.training.nodes, [this](node_id id) { return spawn_node(id); }) {
  driver_.hold(std::move(inputs));
  driver_.attach(*environment_);
  discard_ = system_.spawn(discarding_actor);
  for (const auto& config : plan.nodes)
    if (!plan.training.is_on_demand(config.id))
      nodes_.get(config.id);
  scheduler_.run_ready();
}

rerun::rerun(const run_plan& plan, size_t threads, rerun_inputs inputs,
             const snapshot& from)
  : rerun(plan, threads, std::move(inputs)) {
  for (const auto& [id, state] : from.nodes)
    restore(id, copy_of(state));
  driver_.held().messages = from.waiting;
  driver_.held().computations = from.computations;
  driver_.seek(from.position);
}

rerun::rerun(const run_plan& plan, size_t threads, rerun_inputs inputs,
             const run_snapshot& from)
  : rerun(plan, threads, std::move(inputs)) {
  if (std::ssize(from.nodes) != nodes())
    throw input_error(fmt::format("the run snapshot has {} nodes, expected {}",
                                  from.nodes.size(), nodes()));
  for (node_id id = 0; id < nodes(); ++id)
    if (const auto& bytes = from.nodes[static_cast<size_t>(id)];
        bytes != absent_node_state
        && !(bytes.empty() && plan_.training.is_on_demand(id)))
      restore(id, from_safetensors(bytes, node_snapshot_name(id)));
  for (const auto& delivery : deliveries_of(from, system_))
    driver_.held().restore(delivery);
  driver_.seek(from.position);
}

rerun::~rerun() {
  for (const auto& [id, running] : nodes_.actors())
    caf::anon_send_exit(running, caf::exit_reason::user_shutdown);
  caf::anon_send_exit(discard_, caf::exit_reason::user_shutdown);
  scheduler_.run_ready();
}

rerun::snapshot rerun::save() {
  if (!plan_.facts.can_save_state)
    throw input_error("this needs a snapshot of the nodes, but the state of "
                      "a launched program cannot be saved");
  snapshot result;
  result.position = driver_.position();
  result.computations = driver_.held().computations;
  for (const auto& [id, due] : result.computations)
    if (at(id).has_failed_computation())
      throw error("cannot save a node whose computation has failed");
  for (auto id : spawned()) {
    state_writer writer;
    at(id).visit_state(writer);
    result.nodes[id] = copy_of(writer.contents());
  }
  result.waiting = driver_.held().messages;
  return result;
}

std::optional<divergence> rerun::handle(const event_row& next) {
  // A second start of a node, or a start with a special message number, means
  // that its process was restarted.
  if (next.kind == event_kind::start) {
    auto restarted = !started_.insert(next.destination).second;
    auto inherits = next.message == int64_t{inherited_start_sequence};
    if (restarted || inherits || next.message == int64_t{restart_sequence})
      respawn_node(next.destination, inherits);
  }
  return driver_.execute(next, nodes_);
}

bool rerun::is_settled() {
  return std::ranges::all_of(
    spawned(), [this](node_id id) { return at(id).is_settled(); });
}

node& rerun::at(node_id id) {
  if (!nodes_.find(id)) {
    if (!nodes_.get(id))
      throw std::out_of_range(fmt::format("there is no node {}", id));
    scheduler_.run_ready();
  }
  return actor_object<node>(nodes_.find(id));
}

std::vector<node_id> rerun::spawned() const {
  return std::ranges::to<std::vector>(std::views::keys(nodes_.actors()));
}

caf::message rerun::content_for(const event_row& next) {
  const auto& held = driver_.held().messages;
  auto found = held.find(key_of(next));
  return found == held.end() ? caf::message{} : found->second.msg.content;
}

void rerun::restore(node_id id, tensor_file state) {
  auto& restored = at(id);
  state_reader reader{std::move(state), node_snapshot_name(id),
                      restored.device()};
  restored.visit_state(reader);
  reader.finish();
}

caf::actor rerun::spawn_node(node_id id, bool is_restarted) {
  auto config = plan_.nodes.at(static_cast<size_t>(id));
  config.is_restarted = is_restarted;
  // The recording already reflects link delays and drops.
  config.links.clear();
  // No handle is used for delivery: the driver intercepts all messages first.
  peer_table table;
  for (auto to : config.out_neighbors)
    if (!plan_.training.is_on_demand(to))
      table.neighbors.push_back({to, discard_});
  table.coordinator = discard_;
  table.evaluator = discard_;
  table.membership = discard_;
  table.resolve_peer = [here = discard_](node_id) { return here; };
  auto result = caf::actor_cast<caf::actor>(
    system_.spawn<node>(environment_, std::move(config)));
  caf::anon_send(result, std::move(table));
  return result;
}

/// Replays a process restart by replacing the node with a new incarnation
/// that must rejoin. The previous incarnation may have no recorded events.
/// @param inherits whether the process was only cut off, and passed on the
///   node's retained state
void rerun::respawn_node(node_id id, bool inherits) {
  if (plan_.membership == nullptr)
    return;
  auto retained = inherits ? at(id).withdraw() : std::string{};
  driver_.held().forget(id);
  caf::anon_send_exit(nodes_.find(id), caf::exit_reason::user_shutdown);
  scheduler_.run_ready();
  nodes_.set(id, spawn_node(id, /*is_restarted=*/true));
  scheduler_.run_ready();
  at(id).inherit(retained);
}

} // namespace caps
