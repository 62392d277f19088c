#pragma once

#include "runtime/cluster/control/launch_spec.hpp"

#include <caf/atom.hpp>
#include <caf/replies_to.hpp>
#include <caf/typed_actor.hpp>

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

// The messages of the control plane, between the head and the agent of each
// host. The head sends heartbeats throughout a run, and otherwise these
// requests in order: launch (again after each loss of a process), stop, a chunk
// request per piece of the host's recording file (its part), and release, which
// dismisses the host.

namespace caps {

// -- from the head ------------------------------------------------------------

struct heartbeat_request {
  /// The text of the `revocation_list` if it has changed; otherwise empty.
  std::string revocations;
  /// Whether the head has been interrupted, and is saving the run.
  bool is_interrupted = false;
};

/// Starts a node process.
struct launch_request {
  /// The agent fills in its own descriptors and paths.
  launch_spec spec;
  /// Name and resolved text of the scenario.
  std::string name;
  std::string scenario;
  /// Compute threads.
  uint64_t threads = 1;
  /// The process's heartbeat timeout; zero selects an adaptive one.
  caf::timespan failure_timeout{0};
  /// In a run on several hosts: the SHA-256 of each file that the scenario
  /// names, except for the dataset, by key.
  std::map<std::string, std::string> file_digests{};
};

/// Waits for the agent's processes to exit, and kills those that do not.
struct stop_request {
  /// After a successful run, only idle time counts; see `idle_timeout`.
  caf::timespan grace{0};
  /// Processes that get no grace period, because they are still starting.
  std::vector<uint32_t> starting{};
  /// Identify the recording part to offer; `recording` is empty for none.
  std::string recording{};
  uint32_t process = 0;
  /// The `exit_code` of the run; success for a host that leaves it.
  uint8_t outcome = 0;
};

/// Reads a chunk of the offered part.
struct chunk_request {
  /// Index into `part_offer::bytes`.
  uint32_t file = 0;
  uint64_t offset = 0;
};

/// The last request, once the head has stored the offered part.
struct release_request {
  /// Whether the host leaves an ongoing run.
  bool leave = false;
};

// -- from an agent ------------------------------------------------------------

struct agent_reply {
  /// Empty if the request succeeded.
  std::string error;
  /// In reply to a heartbeat: the peak memory of the agent and its processes.
  uint64_t peak_memory_bytes = 0;
};

/// Tells the head that a node process has exited or stopped sending heartbeats.
struct process_exited {
  uint32_t process = 0;
  uint32_t incarnation = 0;
  int64_t pid = 0;
  /// Such as "was killed by signal 9".
  std::string reason;
  /// Whether the process reported an error of its own. See
  /// `process_lost::failed`.
  bool failed = false;
  /// Time since the process was last known to be alive.
  caf::timespan silent{0};
};

/// The reply to `stop_request`: the recording part that the head can download.
struct part_offer {
  /// Path on the host; empty if the host has no part.
  std::string path;
  /// Sizes of the SQLite file and of its write-ahead log.
  std::array<uint64_t, 2> bytes{};
};

struct part_chunk {
  std::string bytes;
};

auto inspect(auto& f, heartbeat_request& x) {
  return f(x.revocations, x.is_interrupted);
}

auto inspect(auto& f, launch_request& x) {
  return f(x.spec, x.name, x.scenario, x.threads, x.failure_timeout,
           x.file_digests);
}

auto inspect(auto& f, stop_request& x) {
  return f(x.grace, x.starting, x.recording, x.process, x.outcome);
}

auto inspect(auto& f, chunk_request& x) {
  return f(x.file, x.offset);
}

auto inspect(auto& f, release_request& x) {
  return f(x.leave);
}

auto inspect(auto& f, agent_reply& x) {
  return f(x.error, x.peak_memory_bytes);
}

auto inspect(auto& f, process_exited& x) {
  return f(x.process, x.incarnation, x.pid, x.reason, x.failed, x.silent);
}

auto inspect(auto& f, part_offer& x) {
  return f(x.path, x.bytes);
}

auto inspect(auto& f, part_chunk& x) {
  return f(x.bytes);
}

// -- interfaces ---------------------------------------------------------------

/// Launches and watches the node processes of one host. It monitors the
/// sender of the first request, and reports `process_exited` to it.
using agent_actor
  = caf::typed_actor<caf::replies_to<heartbeat_request>::with<agent_reply>,
                     caf::replies_to<launch_request>::with<agent_reply>,
                     caf::replies_to<stop_request>::with<part_offer>,
                     caf::replies_to<chunk_request>::with<part_chunk>,
                     caf::replies_to<release_request>::with<agent_reply>,
                     caf::reacts_to<caf::tick_atom>>;

/// Represents one agent at the head, and is the only actor that this agent can
/// reach. After `stop_request` and `release_request`, it downloads the
/// recording part and exits.
using host_monitor_actor = caf::typed_actor<
  caf::reacts_to<launch_request>, caf::reacts_to<stop_request, release_request>,
  caf::reacts_to<process_exited>, caf::reacts_to<caf::tick_atom>>;

} // namespace caps
