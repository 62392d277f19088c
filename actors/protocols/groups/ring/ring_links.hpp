#pragma once

#include "actors/protocols/core/collective_id.hpp"
#include "actors/protocols/core/role_base.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

namespace caps {

class condensed_ring;

/// The field with the elapsed percentage of the run's duration; see
/// `ring_links::percent`. It is absent for 0.
inline constexpr const char* ring_percent_field = "@percent";

/// Sends and receives the messages of a `ring_group`, and keeps them in order.
/// Within a membership view, the k-th `receive` from a node gets that node's
/// k-th `send` to this node. Each message carries the id of its operation, so
/// that nodes that run different operations fail instead of hanging.
class ring_links {
public:
  /// @param owner must outlive this object
  explicit ring_links(role_base& owner);
  ~ring_links();

  /// Stands in for the many messages of an operation in a simulation.
  condensed_ring& condensed() noexcept { return *condensed_; }

  /// Whether a network partition keeps this node off the ring. `edges_among`
  /// marks such a node with a self weight of 0.
  bool is_cut_off() const { return owner_.node().self_weight() == 0; }

  /// The neighbors in the ring of all nodes; `no_node` if this node is alone. A
  /// hierarchical all-reduce and a butterfly have further edges.
  node_id predecessor() const;
  node_id successor() const;

  /// Cancels `receive`, and starts over with the edges of a new view.
  void reset();

  void cancel_receive();

  /// Tags the posts until `end_operation`, and checks those that have arrived.
  void begin_operation(const collective_id& id);
  void end_operation();

  /// The progress of the run by time, on which the nodes agree for their
  /// learning rate schedules. It is the highest `node_context::elapsed_percent`
  /// at which any node is known to have begun the current operation. Every post
  /// carries it, and a result depends on posts of all nodes, so all nodes end
  /// the operation with the same value.
  int64_t percent() const noexcept { return percent_; }
  void visit_percent(state_visitor& visitor);

  /// Fails the run if the sender has started another operation in place of the
  /// current one. A post of another kind would never be collected, so each is
  /// checked on arrival. Also updates `percent`.
  void check(const protocol_message& post);

  /// Does nothing for `no_node`.
  void send(node_id to, const std::string& kind, named_values values);

  /// Continues with the message in `event::received`, or with none for
  /// `no_node`. Only a new view can replace a lost sender.
  void receive(node_id from, std::string kind, continuation then);

  void send(const std::string& kind, named_values values) {
    send(successor(), kind, std::move(values));
  }

  void receive(std::string kind, continuation then) {
    receive(predecessor(), std::move(kind), std::move(then));
  }

  /// Returns the bytes that `send` would put on the link to the successor.
  int64_t bytes_of(const std::string& kind, named_values values) const;

  /// Returns how often `send` has sent to a node in this view.
  int64_t posts_to(node_id to) const;

  /// Sends `values_for(id)` to each neighbor, and continues with one message of
  /// each, by ascending id. In a view, a kind uses either this or `send`.
  void
  exchange_with_all(const std::string& kind, continuation then,
                    const std::function<named_values(node_id)>& values_for);

private:
  /// Returns the number of positions from one node forward to another.
  int64_t distance(node_id from, node_id to) const;
  int64_t first_round() const;
  /// Adds `percent()` to the fields of a post, unless it is 0.
  named_values with_percent(named_values values) const;

  role_base& owner_;
  /// Numbers of posts in this view, by neighbor.
  std::map<int64_t, int64_t> sent_;
  std::map<int64_t, int64_t> received_;
  int64_t exchanges_with_all_ = 0;
  wait_id wait_ = 0;
  /// The current operation. Between two operations, only `number` is set, to
  /// that of the next one.
  collective_id operation_;
  int64_t percent_ = 0;
  std::unique_ptr<condensed_ring> condensed_;
};

} // namespace caps
