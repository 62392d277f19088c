#include "runtime/engine/run_archive.hpp"

#include "actors/node/serialized_state.hpp"
#include "messages/base/errors.hpp"
#include "models/tensor/state_values.hpp"
#include "runtime/engine/observation_log.hpp"

#include <fmt/format.h>

namespace caps {

namespace {

void visit_pending_message(state_visitor& visitor, caf::actor_system& system,
                           due_delivery& x) {
  auto& [content, origin] = x.msg;
  visit_serialized(system, visitor, "content", content);
  if (content.empty())
    throw input_error("snapshot field 'content' is empty");
  visit_serialized(system, visitor, "stamp", origin.stamp);
  visit_value(visitor, "versioned", origin.versioned);
  visit_value(visitor, "bytes", origin.bytes);
  visit_value(visitor, "digest", origin.digest);
  visit_value(visitor, "cause", origin.cause);
  visit_value(visitor, "sent", origin.sent);
  origin.kind
    = origin.stamp.source == x.to ? event_kind::timer : message_kind(content);
}

std::string name_of(const run_snapshot& state, std::string_view what) {
  return fmt::format("run snapshot after event {}: {}", state.position, what);
}

} // namespace

void visit_due(state_visitor& visitor, caf::actor_system& system,
               std::vector<due_delivery>& due) {
  visit_list(visitor, "due", due, {},
             [&](const std::string& name, due_delivery& x) {
               visitor.enter(name);
               visit_value(visitor, "time", x.time);
               visit_value(visitor, "to", x.to);
               visit_value(visitor, "what", x.what);
               if (x.has_message())
                 visit_pending_message(visitor, system, x);
               if (x.what == due_delivery::kind::crash)
                 visit_value(visitor, "crash_at", x.crash_at);
               if (x.what == due_delivery::kind::transfer)
                 visit_value(visitor, "ticket", x.ticket);
               visitor.leave();
             });
}

state_reader reader_of_run(const run_snapshot& state) {
  auto name = name_of(state, "the global state");
  return {from_safetensors(state.run, name), name, at::kCPU};
}

std::vector<due_delivery> deliveries_of(const run_snapshot& state,
                                        caf::actor_system& system) {
  std::vector<due_delivery> result;
  auto reader = reader_of_run(state);
  visit_due(reader, system, result);
  return result;
}

void replay_observations(const run_snapshot& state, caf::actor_system& system,
                         run_observer& observer) {
  observation_log log{observer};
  auto name = name_of(state, "the observation log");
  for (const auto& x : state.observed) {
    state_reader reader{from_safetensors(x, name), name, at::kCPU};
    log.visit_state(reader, system);
    reader.finish();
    log.report();
  }
}

void restore(node& x, const run_snapshot& state) {
  const auto& bytes = state.nodes.at(static_cast<size_t>(x.id()));
  if (bytes == absent_node_state) {
    x.mark_absent();
    return;
  }
  auto name = name_of(state, fmt::format("node {}", x.id()));
  state_reader reader{from_safetensors(bytes, name), name, x.device()};
  x.visit_state(reader);
  reader.finish();
  x.mark_config_applied();
}

void check_nodes(const run_snapshot& state, size_t nodes) {
  if (state.nodes.size() != nodes)
    throw input_error(fmt::format("{} for {} nodes, expected {}",
                                  name_of(state, "is"), state.nodes.size(),
                                  nodes));
}

} // namespace caps
