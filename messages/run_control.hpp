#pragma once

#include "messages/double_bits.hpp"
#include "messages/node_id.hpp"
#include "messages/tensor_payload.hpp"

#include <caf/meta/type_name.hpp>

#include <cstdint>
#include <string>
#include <vector>

// Control messages between processes: startup, shutdown, traffic statistics and
// run snapshots. Node processes exchange them with the hub, the actor in the
// head (the process that coordinates the run).

namespace caps {

/// Properties that must match in all processes of a run.
struct run_identity {
  /// Version of the program and its libraries.
  std::string version;
  /// Digest of the parameter layout.
  uint64_t layout = 0;
  /// Digest of the training and test data, or of the part that all hosts have
  /// in common; 0 if [privacy] withholds it.
  uint64_t data = 0;
  /// Names and digests of the plugins, in load order.
  std::vector<std::string> plugins;
  /// Version of PyTorch in the Python executors, if there are any. Unlike the
  /// other fields, a mismatch causes only a warning.
  std::string pytorch{};
};

/// A process is ready to join a run.
struct process_joined {
  uint32_t process = 0;
  /// Operating system process ID.
  int64_t pid = 0;
  run_identity identity;
};

/// All processes have joined; each now sends its nodes their peer tables, the
/// handles of the actors that they send to.
struct all_joined {};

/// The nodes of a process have been sent their peer tables.
struct process_connected {
  uint32_t process = 0;
};

/// A process ended before the run did.
struct process_lost {
  uint32_t process = 0;
  /// How it ended, such as "was killed by signal 9".
  std::string text;
  /// Nanoseconds since the process was last known to be alive.
  int64_t silent = 0;
  /// Whether the process reported an error of its own, such as a missing file,
  /// as opposed to being killed or losing a connection.
  bool failed = false;
};

/// The run is over.
struct run_over {
  /// Exit code for the process.
  int32_t code = 0;
  /// The error message, if the run failed.
  std::string text;
};

/// Cumulative sender-side statistics of an inter-process edge.
struct sent_on_edge {
  node_id from = no_node;
  node_id to = no_node;
  /// Totals of messages whose transmission has started, including framing and
  /// excluding deduplicated payloads.
  uint64_t bytes = 0;
  uint64_t messages = 0;
  /// How many of these are still waiting to be sent.
  uint64_t waiting = 0;
  /// Retransmitted segments, over all edges between the two processes.
  uint64_t retransmissions = 0;
};

/// Cumulative receiver-side statistics of an inter-process edge.
struct received_on_edge {
  node_id from = no_node;
  node_id to = no_node;
  /// Seconds from sending to complete receipt, including queueing at the
  /// sender. Accurate to half a round trip between hosts with unsynchronized
  /// clocks.
  double latency_median = 0;
  double latency_p99 = 0;
};

/// Periodic traffic statistics of a process's edges.
struct link_report {
  uint32_t process = 0;
  std::vector<sent_on_edge> sent;
  std::vector<received_on_edge> received;
  /// Restart count of the process; its counters reset on each restart.
  uint32_t incarnation = 0;
};

/// A chunk of a serialized run snapshot. Node processes send their shares of a
/// snapshot to the head, which sends them back when a run resumes.
struct snapshot_chunk {
  /// The node process that sends or receives the snapshot.
  uint32_t process = 0;
  /// A vector of bytes.
  tensor_payload bytes;
  /// Whether this chunk completes the snapshot.
  bool last = false;
};

auto inspect(auto& f, sent_on_edge& message) {
  return f(caf::meta::type_name("sent_on_edge"), message.from, message.to,
           message.bytes, message.messages, message.waiting,
           message.retransmissions);
}

auto inspect(auto& f, received_on_edge& message) {
  return f(caf::meta::type_name("received_on_edge"), message.from, message.to,
           double_bits{message.latency_median},
           double_bits{message.latency_p99});
}

auto inspect(auto& f, link_report& message) {
  return f(caf::meta::type_name("link_report"), message.process, message.sent,
           message.received, message.incarnation);
}

auto inspect(auto& f, run_identity& message) {
  return f(caf::meta::type_name("run_identity"), message.version,
           message.layout, message.data, message.plugins, message.pytorch);
}

auto inspect(auto& f, process_joined& message) {
  return f(caf::meta::type_name("process_joined"), message.process, message.pid,
           message.identity);
}

auto inspect(auto& f, all_joined&) {
  return f(caf::meta::type_name("all_joined"));
}

auto inspect(auto& f, process_connected& message) {
  return f(caf::meta::type_name("process_connected"), message.process);
}

auto inspect(auto& f, process_lost& message) {
  return f(caf::meta::type_name("process_lost"), message.process, message.text,
           message.silent, message.failed);
}

auto inspect(auto& f, run_over& message) {
  return f(caf::meta::type_name("run_over"), message.code, message.text);
}

auto inspect(auto& f, snapshot_chunk& message) {
  return f(caf::meta::type_name("snapshot_chunk"), message.process,
           message.bytes, message.last);
}

} // namespace caps
