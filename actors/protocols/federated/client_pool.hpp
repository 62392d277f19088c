#pragma once

#include "actors/node/protocol.hpp"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace caps {

/// A federated server's record of its clients: samples them, numbers their
/// assignments and detects failures. Only `neighbors_changed` and a sample of
/// nearly all clients take time proportional to their number.
///
/// Local training may take arbitrarily long, so the server polls a client that
/// has not uploaded, once per `communication.timeout`. After
/// `communication.max_missed` unanswered polls the client is lost: it is not
/// sampled until it answers again.
class client_pool {
public:
  explicit client_pool(node_context& node) : node_(node) {}

  /// Number of open assignments.
  int64_t pending() const noexcept { return std::ssize(pending_); }

  /// Number of clients in the view that have not been given up.
  int64_t live() const {
    return std::ssize(node_.in_neighbors()) - std::ssize(lost_);
  }

  /// Draws up to `count` clients that are members, not lost and without an
  /// assignment, uniformly without replacement. Returns them by ascending id.
  std::vector<node_id> sample(int64_t count);

  /// Opens an assignment in the current round, in place of the client's earlier
  /// one, and returns its number.
  int64_t assign(node_id client);

  /// Whether `number` is the client's open assignment.
  bool is_open(node_id client, int64_t number) const;

  /// Closes the client's open assignment as accepted and returns its round.
  int64_t accept(node_id client);

  /// The client's last accepted assignment; 0 if there is none.
  int64_t last_accepted(node_id client) const;

  /// Closes all open assignments without an upload.
  void cancel_all() { pending_.clear(); }

  /// Notes a message from the client.
  void heard_from(node_id client);

  /// Polls the overdue and the lost clients; call once per timeout.
  void poll();

  /// Closes the client's assignment and stops sampling it. Fails the run if no
  /// other client is left.
  void give_up(node_id client, const std::string& reason);

  /// Forgets the assignments and failures of clients that left or restarted.
  void neighbors_changed(const edge_changes& x);

  void note_membership_change() noexcept { changed_ = true; }

  /// Whether a client was lost, has returned or has joined since the last call.
  bool take_membership_change() { return std::exchange(changed_, false); }

  std::vector<waiting> waits() const;

  /// Visits the state that outlasts an eviction of the server.
  void visit_retained_state(state_visitor& visitor);

  /// Visits the remaining state.
  void visit_state(state_visitor& visitor);

private:
  struct assignment {
    int64_t number = 0;
    int64_t round = 0;
    node_context::duration since{0};
    /// Polls sent since the client's last message.
    int64_t polls = 0;
  };

  bool is_available(node_id client) const;
  void poll(node_id client, assignment& x);

  node_context& node_;
  /// The keys of `pending_` and `lost_` are disjoint sets of members.
  std::map<node_id, assignment> pending_;
  std::set<node_id> lost_;
  std::map<int64_t, int64_t> accepted_;
  int64_t issued_ = 0;
  bool changed_ = false;
};

} // namespace caps
