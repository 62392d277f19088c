// Writes and reads the pieces of a run snapshot, the full state from which a
// run can resume: the nodes, the head's actors, pending deliveries and earlier
// results. Each `visit_...` function saves or restores, depending on its
// visitor.

#include "runtime/engine/snapshots/run_archive.hpp"

#include "actors/coordination/coordinator.hpp"
#include "actors/evaluation/evaluator.hpp"
#include "actors/membership/membership_record.hpp"
#include "actors/node/serialized_state.hpp"
#include "messages/base/errors.hpp"
#include "models/tensor/state_values.hpp"
#include "runtime/engine/snapshots/observation_log.hpp"
#include "runtime/engine/snapshots/snapshot_storage.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace caps {

namespace {

void visit_pending_message(state_visitor& visitor, caf::actor_system& system,
                           due_delivery& pending) {
  auto& [content, origin] = pending.msg;
  visit_serialized(system, visitor, "content", content);
  if (content.empty())
    throw input_error("snapshot field 'content' is empty");
  visit_serialized(system, visitor, "stamp", origin.stamp);
  visit_value(visitor, "versioned", origin.versioned);
  visit_value(visitor, "bytes", origin.bytes);
  visit_value(visitor, "digest", origin.digest);
  visit_value(visitor, "cause", origin.cause);
  visit_value(visitor, "sent", origin.sent);
  // The kind is not saved, because it follows from the sender and the content.
  origin.kind = origin.stamp.source == pending.to ? event_kind::timer
                                                  : message_kind(content);
}

std::string name_of(const run_snapshot& state, std::string_view description) {
  return fmt::format("run snapshot after event {}: {}", state.position,
                     description);
}

} // namespace

tensor_file to_tensor_file(const run_snapshot& snapshot) {
  state_writer writer;
  auto add_integer = [&](std::string_view name, auto value) {
    visit_value(writer, name, value);
  };
  auto add_state = [&](std::string_view name, const shared_bytes& bytes) {
    auto view = byte_vector(bytes);
    writer.tensor(name, view);
  };
  add_integer("position", snapshot.position);
  add_integer("number", snapshot.number);
  add_integer("elapsed", snapshot.elapsed);
  add_state("run", snapshot.run);
  add_integer("nodes.size", snapshot.nodes.size());
  std::vector<int64_t> saved;
  for (size_t i = 0; i < snapshot.nodes.size(); ++i)
    if (!snapshot.nodes[i].empty()) {
      add_state(fmt::format("nodes.{}", i), snapshot.nodes[i]);
      saved.push_back(static_cast<int64_t>(i));
    }
  writer.integers("nodes.saved", saved);
  add_integer("processes.size", snapshot.processes.size());
  for (size_t i = 0; const auto& process : snapshot.processes) {
    writer.enter(fmt::format("processes.{}", i++));
    add_integer("process", process.process);
    add_integer("position", process.position);
    add_integer("time", process.time);
    add_state("run", process.run);
    writer.leave();
  }
  auto views = snapshot.views;
  writer.integers("views", views);
  return writer.contents();
}

run_snapshot to_run_snapshot(tensor_file contents, const std::string& origin) {
  run_snapshot result;
  state_reader reader{std::move(contents), origin};
  auto read_state = [&](std::string_view name) {
    at::Tensor bytes;
    reader.tensor(name, bytes);
    if (!bytes.defined() || bytes.scalar_type() != at::kByte)
      throw input_error(
        fmt::format("{}: snapshot field '{}' has no bytes", origin, name));
    return share_bytes(bytes);
  };
  visit_value(reader, "position", result.position);
  visit_value(reader, "number", result.number);
  visit_value(reader, "elapsed", result.elapsed);
  result.run = read_state("run");
  constexpr int64_t nodes_max = 3'000'000; // clients, sites and servers
  int64_t size = 0;
  std::vector<int64_t> saved;
  reader.integer("nodes.size", size);
  reader.integers("nodes.saved", saved);
  auto is_unknown = [size](int64_t id) { return id < 0 || id >= size; };
  if (size < 0 || size > nodes_max || std::ranges::any_of(saved, is_unknown))
    throw input_error(origin + ": snapshot field 'nodes' is out of range");
  result.nodes.resize(static_cast<size_t>(size));
  for (auto id : saved)
    result.nodes[static_cast<size_t>(id)]
      = read_state(fmt::format("nodes.{}", id));
  visit_list(
    reader, "processes", result.processes, {},
    [&](const std::string& name, run_snapshot::process_state& process) {
      reader.enter(name);
      visit_value(reader, "process", process.process);
      visit_value(reader, "position", process.position);
      visit_value(reader, "time", process.time);
      process.run = read_state("run");
      reader.leave();
    });
  reader.integers("views", result.views);
  reader.finish();
  return result;
}

void visit_due(state_visitor& visitor, caf::actor_system& system,
               std::vector<due_delivery>& due) {
  visit_list(visitor, "due", due, {},
             [&](const std::string& name, due_delivery& pending) {
               visitor.enter(name);
               visit_value(visitor, "time", pending.time);
               visit_value(visitor, "to", pending.to);
               visit_value(visitor, "what", pending.what);
               if (pending.has_message())
                 visit_pending_message(visitor, system, pending);
               if (pending.what == due_delivery::kind::crash)
                 visit_value(visitor, "crash_at", pending.crash_at);
               if (pending.what == due_delivery::kind::transfer)
                 visit_value(visitor, "ticket", pending.ticket);
               if (pending.what == due_delivery::kind::progress)
                 visit_serialized(system, visitor, "notice", pending.notice);
               visitor.leave();
             });
}

void visit_head(state_visitor& visitor, caf::actor_system& system,
                coordinator_state& coordinator, evaluator_state& evaluator,
                membership_record* membership, size_t nodes) {
  visit_nested(visitor, "coordinator", coordinator);
  visitor.enter("evaluator");
  evaluator.visit_state(visitor, system);
  visitor.leave();
  if (membership == nullptr)
    return;
  visitor.enter("membership");
  membership->visit_state(visitor, system, nodes);
  visitor.leave();
}

state_reader reader_of_run(const run_snapshot& state) {
  auto name = name_of(state, "the global state");
  return {from_safetensors(state.run, name, allocate_snapshot_bytes), name,
          at::kCPU};
}

std::vector<due_delivery> deliveries_of(const run_snapshot& state,
                                        caf::actor_system& system) {
  std::vector<due_delivery> result;
  auto reader = reader_of_run(state);
  visit_due(reader, system, result);
  return result;
}

/// Repeats the results from before the snapshot, so that the outputs of a
/// resumed run are complete.
void replay_observations(const run_snapshot& state, caf::actor_system& system,
                         run_observer& observer) {
  observation_log log{observer};
  auto name = name_of(state, "the observation log");
  for (const auto& bytes : state.observed) {
    state_reader reader{from_safetensors(bytes, name), name, at::kCPU};
    log.visit_state(reader, system);
    reader.finish();
    log.report();
  }
}

void restore(node& restored, const run_snapshot& state) {
  const auto& bytes = state.nodes.at(static_cast<size_t>(restored.id()));
  if (bytes == absent_node_state) { // its process was down, so it must rejoin
    restored.mark_restarted();
    return;
  }
  auto name = name_of(state, fmt::format("node {}", restored.id()));
  state_reader reader{from_safetensors(bytes, name), name, restored.device()};
  restored.visit_state(reader);
  reader.finish();
  restored.mark_config_applied();
}

int64_t step_in(std::string_view state) {
  int64_t result = 0;
  if (state == absent_node_state)
    return result;
  constexpr auto origin = "the snapshot of a node";
  state_reader reader{from_safetensors(state, origin), origin};
  visit_value(reader, "step", result);
  return result;
}

void check_nodes(const run_snapshot& state, size_t nodes) {
  if (state.nodes.size() != nodes)
    throw input_error(name_of(state, fmt::format("has {} nodes, expected {}",
                                                 state.nodes.size(), nodes)));
}

} // namespace caps
