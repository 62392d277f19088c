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

std::string name_of(const hub_state& st, uint32_t process) {
  const auto& name = st.config.processes[process].name;
  auto i = st.joined.find(process);
  return i == st.joined.end() ? name
                              : fmt::format("{} (pid {})", name, i->second);
}

/// Whether the process's nodes enter the run through a view change.
bool is_rejoining(const hub_state& st, uint32_t process) {
  return st.started || st.late.contains(process);
}

/// Returns the processes that are neither late nor in `done`.
template <class Set>
std::vector<uint32_t> awaited(const hub_state& st, const Set& done) {
  std::vector<uint32_t> result;
  for (uint32_t i = 0; i < st.config.processes.size(); ++i)
    if (!st.late.contains(i) && !done.contains(i))
      result.push_back(i);
  return result;
}

/// Takes the next steps of the start sequence that no process holds up.
void advance(hub_state& st) {
  if (!st.wiring && awaited(st, st.joined).empty()) {
    st.wiring = true;
    for (auto i : awaited(st, st.wired))
      caf::anon_send(st.config.processes[i].host, all_joined{});
  }
  if (awaited(st, st.wired).empty()) {
    st.started = true;
    caf::anon_send(st.config.coordinator, start_training{});
  }
}

/// Other versions may round differently, or initialize the model differently.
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

void admit_process(hub_pointer self, const process_joined& message) {
  auto& st = self->state;
  const auto& all = st.config.processes;
  if (message.process >= all.size() || (st.started && !st.config.membership))
    return;
  st.joined[message.process] = message.pid;
  st.snapshots.erase(message.process);
  compare_pytorch(st.config, message);
  auto problem = difference(st.config.identity, message.identity);
  if (!problem.empty()) {
    auto text = fmt::format("{} {}", name_of(st, message.process), problem);
    st.joined.erase(message.process);
    if (!st.started)
      fail(self, text);
    else
      caf::anon_send(all[message.process].host,
                     run_over{static_cast<int32_t>(exit_code::lost), text});
    return;
  }
  if (is_rejoining(st, message.process)) {
    caf::anon_send(all[message.process].host, all_joined{});
    return;
  }
  if (st.config.snapshot_for)
    send_snapshot(all[message.process].host, message.process,
                  st.config.snapshot_for(message.process));
  advance(st);
}

void receive_chunk(hub_state& st, const snapshot_chunk& chunk) {
  if (!st.config.on_snapshot)
    return;
  if (auto& bytes = st.snapshots[chunk.process];
      bytes.size() < st.config.snapshot_bytes_max)
    append_chunk(bytes, chunk);
  if (chunk.last)
    st.config.on_snapshot(chunk.process,
                          st.snapshots.extract(chunk.process).mapped());
}

void mark_connected(hub_pointer self, uint32_t process) {
  auto& st = self->state;
  if (!st.joined.contains(process))
    return;
  st.wired.insert(process);
  st.config.on_connected(process);
  if (!is_rejoining(st, process))
    advance(st);
  else if (st.config.membership)
    self->send(st.config.membership,
               process_rejoined{st.config.processes[process].nodes});
}

void lose(hub_pointer self, const process_lost& loss) {
  auto& st = self->state;
  if (loss.process >= st.config.processes.size())
    return;
  auto text
    = fmt::format("{} {}", st.config.processes[loss.process].name, loss.text);
  if (!st.started && (!st.config.membership || loss.failed)) {
    fail(self, text);
    return;
  }
  const auto& ids = st.config.processes[loss.process].nodes;
  if (st.config.membership) {
    // The nodes are already outside the view, so no new one reports this.
    if (st.joined.erase(loss.process) == 0 && st.started
        && st.join_failures.insert(text).second)
      st.config.observer->notify(
        node_event{{}, 0, "cannot join: " + text, event_severity::warning});
    self->send(st.config.membership, nodes_lost{ids, text, loss.silent});
    if (!st.started) {
      st.late.insert(loss.process);
      advance(st);
    }
    return;
  }
  text += fmt::format("; node{} {} lost", ids.size() > 1 ? "s" : "",
                      fmt::join(ids, ", "));
  for (auto id : ids)
    caf::anon_send(st.config.coordinator,
                   node_failed{{id, 0, 0, 0},
                               static_cast<uint8_t>(error_code::node_lost),
                               text});
}

std::string text_of(const std::vector<std::string>& plugins) {
  return plugins.empty() ? "none" : fmt::format("{}", fmt::join(plugins, ", "));
}

} // namespace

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

hub_actor::behavior_type hub(hub_pointer self, hub_config config) {
  self->state.config = std::move(config);
  return {
    [self](const process_joined& x) { admit_process(self, x); },
    [self](process_connected x) { mark_connected(self, x.process); },
    [self](const link_report& x) { self->state.config.observer->notify(x); },
    [self](const process_lost& x) { lose(self, x); },
    [self](const drain_request& request) {
      const auto& st = self->state;
      const auto& process = st.config.processes.at(request.process);
      if (request.released)
        caf::anon_send(process.host, run_over{});
      else if (st.config.membership)
        self->send(st.config.membership,
                   drain_request{request.process, process.nodes, false});
    },
    [self](stop_training) {
      auto& st = self->state;
      if (st.started)
        caf::anon_send(st.config.coordinator, stop_training{});
      else
        st.config.observer->notify(
          run_end{exit_code::interrupted, "interrupted"});
    },
    [self](const snapshot_chunk& x) { receive_chunk(self->state, x); },
    [self](const run_over& x) {
      for (const auto& process : self->state.config.processes)
        caf::anon_send(process.host, x);
    },
  };
}

} // namespace caps
