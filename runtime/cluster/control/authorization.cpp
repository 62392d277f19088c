// Decides which messages each process of a run may send, so that a faulty or
// malicious host cannot pose as another host's nodes or as the head. Each check
// returns the reason for a refusal, or an empty string. The receiving process
// checks each message on arrival, and a refusal ends the connection. The hub is
// the head's actor that tracks the node processes, and the host actor is its
// counterpart in each of them.

#include "runtime/cluster/control/authorization.hpp"

#include "actors/network/transfer_progress.hpp"
#include "messages/membership.hpp"
#include "messages/message_checks.hpp"
#include "messages/protocol_message.hpp"
#include "messages/run_control.hpp"
#include "messages/traced_message.hpp"
#include "messages/types.hpp"
#include "runtime/cluster/control/remote_network.hpp"

#include <caf/type_id.hpp>

#include <fmt/format.h>

#include <optional>
#include <utility>

namespace caps {

namespace {

/// If the message has type `T`, stores its claimed source node and returns
/// true.
template <class T>
bool claimed_source(const caf::message& message,
                    std::optional<node_id>& result) {
  if (!message.match_elements<T>())
    return false;
  result = message.get_as<T>(0).stamp.source;
  return true;
}

template <class... Ts>
std::optional<node_id> claimed_source_of(const caf::message& message) {
  std::optional<node_id> result;
  (claimed_source<Ts>(message, result) || ...);
  return result;
}

/// Returns the claimed source process of a message to the hub.
std::optional<uint32_t> process_of(const caf::message& message) {
  if (message.match_elements<process_joined>())
    return message.get_as<process_joined>(0).process;
  if (message.match_elements<process_connected>())
    return message.get_as<process_connected>(0).process;
  if (message.match_elements<link_report>())
    return message.get_as<link_report>(0).process;
  if (message.match_elements<snapshot_chunk>())
    return message.get_as<snapshot_chunk>(0).process;
  return std::nullopt;
}

/// Returns the claimed source of a node-to-node message. Attachments are not
/// inspected.
std::optional<node_id> sender_of(const caf::message& message) {
  return claimed_source_of<protocol_message, sent_in_view, traced_message,
                           state_transfer, node_finished, snapshot_marker,
                           flow_mark, transfer_progress>(message);
}

/// Returns the message inside an envelope; null if `message` is not an
/// envelope.
const caf::message* wrapped_message(const caf::message& message) {
  if (message.match_elements<sent_in_view>())
    return &message.get_as<sent_in_view>(0).content;
  if (message.match_elements<traced_message>())
    return &message.get_as<traced_message>(0).content;
  return nullptr;
}

/// For an actor of the head other than the hub, returns its name and, if it
/// accepts this message type, the claimed source node.
std::pair<const char*, std::optional<node_id>>
receiver_and_claimed_source(node_id receiver, const caf::message& message) {
  if (receiver == to_evaluator)
    return {"evaluator",
            claimed_source_of<evaluation_report, node_report, snapshot_marker,
                              node_offline, node_online>(message)};
  if (receiver == to_membership)
    return {"membership",
            claimed_source_of<view_bound, node_joined, rejoin_request,
                              update_rejected>(message)};
  return {"coordinator",
          claimed_source_of<progress, node_event, node_metrics, work_report,
                            snapshot_marker, evaluation_report, node_finished,
                            node_failed>(message)};
}

/// Whether `message` is a command to nodes that only the head may send.
bool is_head_command(const caf::message& message) {
  return has_any_type<start_training, stop_training, worker_lost, view_proposal,
                      node_view, inject_crash, pause_node, resume_node,
                      abandon_training, partition_links, heal_links,
                      evaluation_due, evaluator_status, model_request>(message);
}

/// Returns a node in a link report that `process` may not report on, if any.
std::optional<node_id> foreign_node_in(const placement& placement,
                                       size_t process,
                                       const caf::message& message) {
  if (!message.match_elements<link_report>())
    return std::nullopt;
  const auto& report = message.get_as<link_report>(0);
  for (const auto& traffic : report.sent)
    if (!placement.is_placed_on(traffic.from, process)
        || !placement.has(traffic.to))
      return traffic.from;
  for (const auto& traffic : report.received)
    if (!placement.is_placed_on(traffic.to, process)
        || !placement.has(traffic.from))
      return traffic.to;
  return std::nullopt;
}

std::string spoofed_node_error(node_id node) {
  return fmt::format("a message with the forged source node {}", node);
}

std::string wrong_receiver_error(const char* receiver) {
  return fmt::format("a message that the {} does not accept", receiver);
}

/// Returns why `process` may not send `message` to the network server.
std::string transfer_error(const placement& placement, size_t process,
                           const caf::message& message) {
  if (!message.match_elements<remote_transfer>())
    return wrong_receiver_error("network server");
  const auto& content = message.get_as<remote_transfer>(0);
  if (!placement.is_placed_on(content.request.from, process))
    return spoofed_node_error(content.request.from);
  return is_valid(content, placement) ? ""
                                      : "a transfer with a field out of range";
}

} // namespace

std::string authorization_error_at_head(const placement& placement,
                                        size_t process, node_id to,
                                        const caf::message& content) {
  if (to == to_network)
    return transfer_error(placement, process, content);
  if (to == to_hub) {
    auto claimed = process_of(content);
    if (!claimed)
      return wrong_receiver_error("hub");
    if (*claimed != process)
      return fmt::format("a message with the forged source process {}",
                         *claimed);
    auto foreign = foreign_node_in(placement, process, content);
    return foreign ? spoofed_node_error(*foreign) : "";
  }
  auto [name, node] = receiver_and_claimed_source(to, content);
  if (!node)
    return wrong_receiver_error(name);
  return placement.is_placed_on(*node, process) ? ""
                                                : spoofed_node_error(*node);
}

std::string authorization_error_at_process(const placement& placement,
                                           size_t process, node_id from,
                                           node_id to,
                                           const caf::message& content) {
  // The head's index follows those of the node processes.
  auto from_head = process == placement.processes();
  if (to == to_network)
    return from_head && content.match_elements<transfer_due>()
             ? ""
             : wrong_receiver_error("network client");
  if (from_head) {
    auto known
      = to == to_host
          ? has_any_type<all_joined, snapshot_chunk, run_over>(content)
          : is_head_command(content)
              || has_any_type<snapshot_marker, transfer_progress>(content);
    return known ? "" : wrong_receiver_error(to == to_host ? "host" : "node");
  }
  if (to == to_host)
    return "a message for the host actor, which accepts messages only from the "
           "head";
  // The sender is another node process. The frame and the message each name a
  // source, and both must name the same node of that process.
  auto claimed_source = sender_of(content).value_or(from);
  if (!placement.is_placed_on(from, process) || claimed_source != from)
    return spoofed_node_error(claimed_source);
  if (is_head_command(content)
      || has_any_type<deadline_tick, all_joined, run_over, process_joined,
                      process_connected, process_lost, link_report,
                      snapshot_chunk, remote_transfer, transfer_due>(content))
    return "a message that only the head of the run may send";
  // An envelope must not smuggle in a message that would be refused by itself.
  if (auto inner = wrapped_message(content))
    return authorization_error_at_process(placement, process, from, to, *inner);
  return {};
}

} // namespace caps
