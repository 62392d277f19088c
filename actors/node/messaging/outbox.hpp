#pragma once

#include "actors/links/delay_injector.hpp"
#include "actors/links/link_model.hpp"
#include "actors/links/link_traffic.hpp"
#include "actors/network/network_port.hpp"
#include "actors/network/transfer_progress.hpp"
#include "messages/types.hpp"

#include <caf/actor.hpp>
#include <caf/fwd.hpp>
#include <caf/message.hpp>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <vector>

namespace caps {

class state_visitor;

/// Manages a node's outgoing links: neighbor handles, delay injectors for
/// non-ideal links, and per-edge counters of sent and missed messages. Used by
/// one actor only.
class outbox {
public:
  /// The link to one neighbor.
  struct link {
    node_id to = no_node;
    /// Null for an on-demand client that is first addressed after a stop.
    caf::actor handle;
    /// The delay injector, if the link is not ideal.
    delay_injector_actor injector{};
    uint64_t bytes_sent = 0;
    uint64_t messages_sent = 0;
    /// Whether `extend` added the link during the run, as for a new neighbor.
    bool added = false;
    /// Whether the node has waited for a slow transfer since its last message
    /// on this link; see `transfer_watch`.
    bool is_late = false;
  };

  /// @param owner the node; must outlive this object
  /// @param seed the scenario seed, for the links' random streams
  /// @param progress_interval see `exchange_plan::progress_interval`
  outbox(caf::scheduled_actor& owner, node_id id, uint64_t seed,
         std::chrono::nanoseconds progress_interval)
    : owner_(owner), id_(id), seed_(seed),
      progress_interval_(progress_interval) {}

  /// Replaces all links with links to `neighbors`. Links not in `models` are
  /// ideal.
  /// @param resolve_peer resolves any node id to its handle
  void open(const std::vector<node_handle>& neighbors,
            std::function<caf::actor(node_id)> resolve_peer,
            const std::map<node_id, link_model>& models);

  /// Sends all further messages to other hosts through the simulated network.
  void connect(network_port network) { network_ = std::move(network); }

  /// Adds the missing links to `neighbors`.
  /// @param default_model the model for links not in `models`
  void extend(const std::vector<node_id>& neighbors,
              const std::map<node_id, link_model>& models,
              const link_model& default_model);

  /// Begins (`by` = 1) or ends (`by` = -1) a network partition between this
  /// node and `peers`. Partitions may overlap, so messages to a peer are
  /// dropped until all of its partitions have ended.
  void adjust_partitions(const std::vector<node_id>& peers, int64_t by);

  /// Releases all handles to break reference cycles between neighbors.
  void close() {
    links_.clear();
    positions_.clear();
    resolve_peer_ = nullptr;
    senders_.clear();
    network_ = {};
  }

  /// Returns the link to `to`, or null if it is not a neighbor.
  link* find(node_id to);

  std::span<link> all() noexcept { return links_; }

  /// Adds messages of `bytes` in all to the traffic counters.
  void count(link& target, size_t bytes, uint64_t messages = 1) {
    bytes_sent_ += bytes;
    messages_sent_ += messages;
    target.bytes_sent += bytes;
    target.messages_sent += messages;
    target.is_late = false;
  }

  /// Returns the bytes of the tensors in `content` that the current event has
  /// already sent to the host of `to`, and that need not cross the simulated
  /// network again; 0 if the network does not carry the message.
  size_t
  repeated_bytes(node_id to, const caf::message& content,
                 const std::map<const payload_storage*, double>& factors);

  /// Call after each event of the node.
  void end_event() noexcept { network_.end_event(); }

  /// Sends an already counted message. Its stamp identifies the sender.
  /// @param repeated how many of the `bytes` the receiving host already has
  /// @param may_be_lost whether the link's `message_loss` applies
  /// @param round the sender's round of synchronization, whose first message
  ///   pays a host cost; `no_round` for none
  void deliver(const link& target, caf::message&& content, size_t bytes,
               size_t repeated, bool may_be_lost, int64_t round);

  /// Like `deliver`, but past the simulated links, for a message whose `delay`
  /// is already known.
  void deliver_after(const link& target, caf::message&& content,
                     std::chrono::nanoseconds delay);

  /// Sends a `flow_mark`, which arrives once the earlier messages to `to` have
  /// left. Neither latency nor faults apply to it.
  void send_behind_data(node_id to, caf::message mark);

  /// Sends an uncounted message to any node, past the simulated links.
  void send_directly(node_id to, caf::message content);

  /// Sends an uncounted control message over all links. It announces a snapshot
  /// or the end of this node, and takes the same path as the earlier messages,
  /// so that it arrives after them. A `caf::flush_atom` is not delivered, but
  /// makes an emulated link deliver those messages at once.
  void broadcast_control(const caf::message& content) const;

  /// Sends a notice at once, unless a network partition cuts the link.
  void notify(node_id to, const transfer_progress& notice);

  /// Counts a neighbor's message that timed out.
  void count_missed(node_id from) { ++missed_[from]; }

  /// Replaces the link models. Links not in `models` get `default_model` if
  /// `extend` added them, and become ideal otherwise. In-flight messages are
  /// unaffected.
  void change(const std::map<node_id, link_model>& models,
              const link_model& default_model);

  uint64_t bytes_sent() const noexcept { return bytes_sent_; }
  uint64_t messages_sent() const noexcept { return messages_sent_; }

  /// Returns the counters of every edge, by ascending neighbor id.
  std::vector<edge_record> records() const;

  /// Returns the receivers of the links that `extend` added, in that order.
  std::vector<node_id> added_links() const;

  bool is_partitioned() const noexcept { return !partitioned_.empty(); }

  /// Saves or restores the counters.
  void visit_state(state_visitor& visitor);

  /// Saves or restores the link states. Restoring recreates the delay
  /// injectors.
  void visit_links(state_visitor& visitor);

private:
  link& add(link fresh);
  /// Passes a message to the first stage of its way.
  void route(const link& target, caf::message&& content,
             const transfer_request& request, size_t bytes, bool may_be_lost);
  /// Creates the traffic model of a new link.
  link_traffic traffic_to(node_id to, const link_model& model) const;
  delay_injector_actor make_injector(node_id to, const link_model& model);

  caf::scheduled_actor& owner_;
  node_id id_;
  uint64_t seed_;
  std::chrono::nanoseconds progress_interval_;
  /// In the order of their creation, and the index of each by its receiver.
  std::vector<link> links_;
  std::map<node_id, size_t> positions_;
  std::function<caf::actor(node_id)> resolve_peer_;
  /// The handles that `send_directly` has resolved.
  std::map<node_id, caf::actor> senders_;
  network_port network_;
  /// Number of active partitions per peer.
  std::map<node_id, int64_t> partitioned_;
  uint64_t bytes_sent_ = 0;
  uint64_t messages_sent_ = 0;
  /// Number of timed-out messages per in-neighbor.
  std::map<node_id, uint64_t> missed_;
};

} // namespace caps
