#pragma once

#include "messages/double_bits.hpp"
#include "messages/message_checks.hpp"
#include "messages/node_id.hpp"
#include "messages/tensor_payload.hpp"
#include "messages/types.hpp"

#include <caf/message.hpp>
#include <caf/meta/type_name.hpp>

#include <cstdint>
#include <string>
#include <vector>

// Messages for membership views, state transfer and fault injection. Most pass
// between the nodes and the membership actor, which changes the view in two
// phases: it sends `view_proposal`, collects each node's `view_bound`, and then
// sends `node_view`.

namespace caps {

/// An in-neighbor and its mixing weight at the receiving node.
struct weighted_peer {
  node_id id = no_node;
  double weight = 0;
};

/// A membership view, the numbered list of live nodes, as sent to one node. It
/// also has that node's edges and the step at which all members have agreed to
/// switch. The initial view has the number 0.
struct node_view {
  int64_t number = 0;
  /// Zero-based step at which the view takes effect; -1 for immediately
  /// (asynchronous runs).
  int64_t from_step = -1;
  /// The members, by ascending id. A node's view omits the other members,
  /// unless the run redistributes the samples of absent nodes.
  std::vector<node_id> live_nodes;
  /// In-neighbors and out-neighbors, by ascending id.
  std::vector<weighted_peer> in;
  std::vector<node_id> out;
  double self_weight = 1;
  /// Neighbors for which the protocol's state must start afresh, such as new or
  /// rejoined ones.
  std::vector<node_id> reset_peers;
  /// Whether this node joins or rejoins in this view.
  bool begins = false;
  /// Whether this node leaves and ends its training with this view.
  bool ends = false;
  /// The node that provides this node's state; `no_node` if none is needed.
  node_id donor = no_node;
  /// The joining nodes to which this node sends its state at `from_step`.
  std::vector<node_id> receivers;
};

/// Announces a view change. The node replies with `view_bound`.
struct view_proposal {
  int64_t number = 0;
  /// Lost or unreachable neighbors, including those of earlier views.
  std::vector<node_id> gone;
};

/// Reply to `view_proposal`: the node promises to start no update after `step`
/// until it receives the view.
struct view_bound {
  message_stamp stamp;
  int64_t number = 0;
  int64_t step = 0;
  /// Whether the node has made its last update.
  bool finished = false;
};

/// Wraps a message between nodes with its stamp, whose sequence number encodes
/// the view it was sent in (see `view_tracker`).
struct sent_in_view {
  message_stamp stamp;
  caf::message content;
};

/// The training state that a live node, the donor, sends to a joining node. It
/// excludes data and node-specific state.
struct state_transfer {
  message_stamp stamp;
  /// The view in which the receiver joins.
  int64_t view = 0;
  tensor_payload weights;
  tensor_payload buffers;
  /// Optimizer and shared protocol state: a safetensors file with its own
  /// checksums, split into chunks within the payload size limit.
  std::vector<tensor_payload> rest;
  /// XXH3 digest over the checksums of `weights` and `buffers`.
  uint64_t digest = 0;
};

/// Injects a crash into the receiving node.
struct inject_crash {
  /// Whether the node may restart, retaining only its id.
  bool returns = false;
};

/// Suspends the node until `resume_node`; incoming messages are buffered. Nodes
/// restored from a run snapshot also wait for `resume_node`.
struct pause_node {};
struct resume_node {};

/// Terminates a node that cannot reach the others after they have finished.
struct abandon_training {};

/// Starts a partition: the node drops its messages to `peers` until each
/// `partition_links` is matched by a `heal_links`.
struct partition_links {
  std::vector<node_id> peers;
};
struct heal_links {
  std::vector<node_id> peers;
};

/// The process of these nodes is lost, along with their state.
struct nodes_lost {
  std::vector<node_id> nodes;
  /// Names the process and how it ended.
  std::string text;
  /// Nanoseconds since the process was last known to be alive.
  int64_t silent = 0;
};

/// A process is available again, so its nodes can rejoin.
struct process_rejoined {
  std::vector<node_id> nodes;
};

/// Requests a graceful drain: the process's nodes leave the view, and others
/// stop waiting for them.
struct drain_request {
  uint32_t process = 0;
  std::vector<node_id> nodes;
  /// Whether the nodes have left, so that the process may exit.
  bool released = false;
};

/// A node has loaded its state and joined the view.
struct node_joined {
  message_stamp stamp;
  int64_t view = 0;
};

/// An evicted node asks to rejoin.
struct rejoin_request {
  message_stamp stamp;
};

/// A node has discarded a non-finite gradient and is offline.
struct update_rejected {
  message_stamp stamp;
  /// Whether the node has given up. Otherwise it asks to rejoin with the state
  /// of another node.
  bool permanent = false;
  /// The error to report if the run cannot continue without the node.
  std::string text;
};

/// A node is offline, possibly temporarily; the evaluator stops waiting for its
/// results.
struct node_offline {
  message_stamp stamp;
  /// Whether the node lost its traffic counters, which restart from zero.
  bool counters_reset = false;
};

/// A node has rejoined with `position` completed epochs or steps.
struct node_online {
  message_stamp stamp;
  int64_t position = 0;
};

auto inspect(auto& f, weighted_peer& message) {
  return f(caf::meta::type_name("weighted_peer"), message.id,
           double_bits{message.weight});
}

auto inspect(auto& f, node_view& message) {
  return f(caf::meta::type_name("node_view"), message.number, message.from_step,
           message.live_nodes, message.in, message.out,
           double_bits{message.self_weight}, message.reset_peers,
           message.begins, message.ends, message.donor, message.receivers);
}

auto inspect(auto& f, view_proposal& message) {
  return f(caf::meta::type_name("view_proposal"), message.number, message.gone);
}

auto inspect(auto& f, view_bound& message) {
  return f(caf::meta::type_name("view_bound"), message.stamp, message.number,
           message.step, message.finished);
}

auto inspect(auto& f, state_transfer& message) {
  return f(caf::meta::type_name("state_transfer"), message.stamp, message.view,
           message.weights, message.buffers, message.rest, message.digest);
}

auto inspect(auto& f, sent_in_view& message) {
  return inspect_envelope(f, message.content,
                          caf::meta::type_name("sent_in_view"), message.stamp);
}

auto inspect(auto& f, inject_crash& message) {
  return f(caf::meta::type_name("inject_crash"), message.returns);
}

auto inspect(auto& f, pause_node&) {
  return f(caf::meta::type_name("pause_node"));
}

auto inspect(auto& f, resume_node&) {
  return f(caf::meta::type_name("resume_node"));
}

auto inspect(auto& f, abandon_training&) {
  return f(caf::meta::type_name("abandon_training"));
}

auto inspect(auto& f, partition_links& message) {
  return f(caf::meta::type_name("partition_links"), message.peers);
}

auto inspect(auto& f, heal_links& message) {
  return f(caf::meta::type_name("heal_links"), message.peers);
}

auto inspect(auto& f, nodes_lost& message) {
  return f(caf::meta::type_name("nodes_lost"), message.nodes, message.text,
           message.silent);
}

auto inspect(auto& f, process_rejoined& message) {
  return f(caf::meta::type_name("process_rejoined"), message.nodes);
}

auto inspect(auto& f, drain_request& message) {
  return f(caf::meta::type_name("drain_request"), message.process,
           message.nodes, message.released);
}

auto inspect(auto& f, node_joined& message) {
  return f(caf::meta::type_name("node_joined"), message.stamp, message.view);
}

auto inspect(auto& f, rejoin_request& message) {
  return f(caf::meta::type_name("rejoin_request"), message.stamp);
}

auto inspect(auto& f, node_offline& message) {
  return f(caf::meta::type_name("node_offline"), message.stamp,
           message.counters_reset);
}

auto inspect(auto& f, node_online& message) {
  return f(caf::meta::type_name("node_online"), message.stamp,
           message.position);
}

auto inspect(auto& f, update_rejected& message) {
  return f(caf::meta::type_name("update_rejected"), message.stamp,
           message.permanent, message.text);
}

} // namespace caps
