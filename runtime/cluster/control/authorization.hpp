// Decides which messages each process of a run may send, so that a faulty or
// malicious host cannot pose as another host's nodes or as the head. The
// `data_plane` calls these checks before it delivers a message.
//
// With n node processes, numbered from 0, the head has the process index n.

#pragma once

#include "runtime/cluster/control/placement.hpp"

#include <caf/message.hpp>

#include <string>

namespace caps {

/// Addresses of the actors that are not nodes.
enum receiver : node_id {
  /// The head's actor that keeps track of the node processes.
  to_hub = -2,
  to_coordinator = -3,
  to_evaluator = -4,
  /// The hub's counterpart in a node process.
  to_host = -5,
  to_membership = -6,
  /// The network server at the head, and the network client in a node process.
  to_network = -7,
};

/// Returns why `process` may not send this message to the head; empty if it
/// may. A process may send only on behalf of itself and its own nodes.
std::string authorization_error_at_head(const placement& placement,
                                        size_t process, node_id to,
                                        const caf::message& content);

/// Returns why `process` (a node process or the head) may not send this message
/// to a node process; empty if it may. Nodes send only to nodes, and only the
/// head sends control messages.
std::string authorization_error_at_process(const placement& placement,
                                           size_t process, node_id from,
                                           node_id to,
                                           const caf::message& content);

} // namespace caps
