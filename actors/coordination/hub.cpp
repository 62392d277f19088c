// The actor in the head, the process that coordinates a run on several
// processes. It waits for all node processes to join, checks that they match
// the head, and starts the run. Afterward it handles processes that are lost,
// rejoin or ask to leave, and collects their shares of run snapshots.
//
// `config.membership` is set only with elastic membership, under which nodes
// may leave and join during the run. A process is `wired` once its nodes can
// reach their peers. It is `late` if it was lost before the start; a run with
// elastic membership starts without it.

#include "actors/coordination/hub.hpp"

#include "messages/error_code.hpp"
#include "messages/payload_chunks.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace caps {

namespace {

using hub_pointer = hub_actor::stateful_pointer<hub_state>;

/// Ends a run that has not started.
void fail(hub_pointer self, const std::string& text) {
  self->state.config.observer->notify(run_end{exit_code::lost, text});
}

std::string name_of(const hub_state& state, uint32_t process) {
  const auto& name = state.config.processes[process].name;
  auto entry = state.joined.find(process);
  return entry == state.joined.end()
           ? name
           : fmt::format("{} (pid {})", name, entry->second);
}

/// Whether the process's nodes enter the run through a view change.
bool is_rejoining(const hub_state& state, uint32_t process) {
  return state.started || state.late.contains(process);
}

/// Returns the processes that are neither late nor in `done`.
template <class Set>
std::vector<uint32_t> awaited(const hub_state& state, const Set& done) {
  std::vector<uint32_t> result;
  for (uint32_t i = 0; i < state.config.processes.size(); ++i)
    if (!state.late.contains(i) && !done.contains(i))
      result.push_back(i);
  return result;
}

/// Moves to the next phase of the start, if no process is still awaited.
void advance(hub_state& state) {
  // The start has two barriers. First all processes join, and are then told to
  // give their nodes the addresses of their peers. Training starts only after
  // all have done that, so that every node can reach its neighbors.
  if (!state.wiring && awaited(state, state.joined).empty()) {
    state.wiring = true;
    for (auto i : awaited(state, state.wired))
      caf::anon_send(state.config.processes[i].host, all_joined{});
  }
  if (awaited(state, state.wired).empty()) {
    state.started = true;
    caf::anon_send(state.config.coordinator, start_training{});
  }
}

/// Warns if a process has another PyTorch version than the head. It may round
/// differently, or initialize the model differently.
void compare_pytorch(const hub_config& config, const process_joined& message) {
  const auto& own = config.identity.pytorch;
  const auto& other = message.identity.pytorch;
  if (!own.empty() && !other.empty() && own != other)
    config.warn(fmt::format("{} has PyTorch {}, but the head has {}, so the "
                            "results may differ from those of a simulation or "
                            "a replay; install the same version on all hosts",
                            config.processes[message.process].name, other,
                            own));
}

std::string text_of(const std::vector<std::string>& plugins) {
  return plugins.empty() ? "none" : fmt::format("{}", fmt::join(plugins, ", "));
}

/// Describes the first mismatch between two identities, with both values; empty
/// if they match.
std::string difference(const run_identity& expected,
                       const run_identity& found) {
  if (found.version != expected.version)
    return fmt::format("runs {}, but this process runs {}", found.version,
                       expected.version);
  if (found.plugins != expected.plugins)
    return fmt::format("has different plugins: {}, expected {}",
                       text_of(found.plugins), text_of(expected.plugins));
  if (found.data != expected.data)
    return fmt::format("has different data: digest {:016x}, expected {:016x}",
                       found.data, expected.data);
  if (found.layout != expected.layout)
    return fmt::format("has a different model: parameter layout digest "
                       "{:016x}, expected {:016x}",
                       found.layout, expected.layout);
  return {};
}

void admit_process(hub_pointer self, const process_joined& message) {
  auto& state = self->state;
  const auto& processes = state.config.processes;
  if (message.process >= processes.size()
      || (state.started && !state.config.membership))
    return;
  state.joined[message.process] = message.pid;
  state.snapshots.erase(message.process);
  compare_pytorch(state.config, message);
  // A process with another version, plugins, data or model is a setup error.
  // Once the run has started, only that process is turned away.
  auto problem = difference(state.config.identity, message.identity);
  if (!problem.empty()) {
    auto text = fmt::format("{} {}", name_of(state, message.process), problem);
    state.joined.erase(message.process);
    if (!state.started)
      fail(self, text);
    else
      caf::anon_send(processes[message.process].host,
                     run_over{static_cast<int32_t>(exit_code::lost), text});
    return;
  }
  // A restarted or late process waits for no other process. Its nodes get their
  // state through a view change, and not from a snapshot.
  if (is_rejoining(state, message.process)) {
    caf::anon_send(processes[message.process].host, all_joined{});
    return;
  }
  if (state.config.snapshot_for)
    send_snapshot(processes[message.process].host, message.process,
                  state.config.snapshot_for(message.process));
  advance(state);
}

void receive_chunk(hub_state& state, const snapshot_chunk& chunk) {
  if (!state.config.on_snapshot)
    return;
  // The chunks come from another process, so bound the memory that they can
  // take.
  if (auto& bytes = state.snapshots[chunk.process];
      bytes.size() < state.config.snapshot_bytes_max)
    append_chunk(bytes, chunk);
  if (chunk.last)
    state.config.on_snapshot(chunk.process,
                             state.snapshots.extract(chunk.process).mapped());
}

void mark_connected(hub_pointer self, uint32_t process) {
  auto& state = self->state;
  if (!state.joined.contains(process))
    return;
  state.wired.insert(process);
  state.config.on_connected(process);
  if (!is_rejoining(state, process))
    advance(state);
  else if (state.config.membership)
    self->send(state.config.membership,
               process_rejoined{state.config.processes[process].nodes});
}

/// Handles a lost process. With elastic membership, the run continues without
/// its nodes. Otherwise the coordinator is told that they have failed.
void lose(hub_pointer self, const process_lost& loss) {
  auto& state = self->state;
  if (loss.process >= state.config.processes.size())
    return;
  auto text = fmt::format("{} {}", state.config.processes[loss.process].name,
                          loss.text);
  // Before the start, a process that exits with an error of its own is
  // misconfigured. That ends even an elastic run.
  if (!state.started && (!state.config.membership || loss.failed)) {
    fail(self, text);
    return;
  }
  const auto& ids = state.config.processes[loss.process].nodes;
  if (state.config.membership) {
    // A process that fails before it has rejoined causes no view change, so
    // only this warning tells the user.
    if (state.joined.erase(loss.process) == 0 && state.started
        && state.join_failures.insert(text).second)
      state.config.observer->notify(node_event{
        {}, /*time=*/0, "cannot join: " + text, event_severity::warning});
    self->send(state.config.membership, nodes_lost{ids, text, loss.silent});
    if (!state.started) {
      state.late.insert(loss.process);
      advance(state);
    }
    return;
  }
  text += fmt::format("; node{} {} lost", ids.size() > 1 ? "s" : "",
                      fmt::join(ids, ", "));
  for (auto id : ids)
    caf::anon_send(state.config.coordinator,
                   node_failed{{id, 0, 0, 0},
                               static_cast<uint8_t>(error_code::node_lost),
                               text});
}

} // namespace

hub_actor::behavior_type hub(hub_pointer self, hub_config config) {
  self->state.config = std::move(config);
  return {
    [self](const process_joined& message) { admit_process(self, message); },
    [self](process_connected message) {
      mark_connected(self, message.process);
    },
    [self](const link_report& message) {
      self->state.config.observer->notify(message);
    },
    [self](const process_lost& message) { lose(self, message); },
    [self](const drain_request& request) {
      const auto& state = self->state;
      const auto& process = state.config.processes.at(request.process);
      // A process leaves in two steps. The membership actor first removes its
      // nodes from the view. The request then comes back as `released`, and the
      // process may exit.
      if (request.released)
        caf::anon_send(process.host, run_over{});
      else if (state.config.membership)
        self->send(
          state.config.membership,
          drain_request{request.process, process.nodes, /*released=*/false});
    },
    [self](stop_training request) {
      auto& state = self->state;
      if (state.started)
        caf::anon_send(state.config.coordinator, request);
      else
        state.config.observer->notify(
          run_end{exit_code::interrupted, "interrupted"});
    },
    [self](const snapshot_chunk& message) {
      receive_chunk(self->state, message);
    },
    [self](const run_over& message) {
      for (const auto& process : self->state.config.processes)
        caf::anon_send(process.host, message);
    },
  };
}

} // namespace caps
