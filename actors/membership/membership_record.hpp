#pragma once

#include "actors/membership/partition_set.hpp"
#include "actors/membership/view_graph.hpp"

#include <caf/fwd.hpp>

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace caps {

class state_visitor;

/// The membership status of a node.
enum class member_status : uint8_t {
  /// An active member.
  member,
  /// In the latest view, but waiting for its donor's state.
  joining,
  /// Offline; may rejoin.
  offline,
  /// Online again and waiting for admission.
  rejoining,
  /// A member until the next view takes effect.
  leaving,
  /// Has made its last step, or has left.
  finished,
  /// Permanently removed.
  gone,
};

/// A scheduled action of the membership actor.
struct membership_timer {
  enum class action : uint8_t {
    /// Readmits `node` after an injected restart.
    restart,
    /// Resumes `node`, unless a later pause has superseded pause `number`.
    end_pause,
    /// Evicts `node` as unresponsive, if it is still in pause `number`.
    detect_pause,
    /// Ends partition `number`.
    heal_partition,
    /// Treats partition `number` as a failure, which starts a view change.
    detect_partition,
    /// Fails the run if server `node` has not rejoined since view `number`.
    await_server,
    /// Fails the run if server `node` has had no worker since view `number`.
    await_workers,
    /// Evicts the nodes that have not answered proposal attempt `number`.
    await_bounds,
  };

  action what = action::restart;
  node_id node = no_node;
  int64_t number = 0;
  /// Time from scheduling until the action is due.
  std::chrono::nanoseconds delay{0};
};

/// The state of the membership actor between two view changes, as stored in run
/// snapshots. A view is a numbered list of the live nodes. Times count from the
/// start of the run.
struct membership_record {
  /// A node whose process has exited or is lost.
  struct unreachable_node {
    /// Why the process ended.
    std::string text;
    /// Whether the node rejoins as soon as it is reachable.
    bool returns = false;
  };

  /// Saves or restores the record.
  /// @pre `partitions.empty()`
  /// @throws input_error if the restored record is not for `node_count` nodes
  void visit_state(state_visitor& visitor, caf::actor_system& system,
                   size_t node_count);

  /// The status and the edges of each node, indexed by node id.
  std::vector<member_status> nodes;
  std::vector<node_edges> edges;
  /// Each node's in-neighbors over all views, since a node may lag several
  /// views behind.
  std::vector<std::set<node_id>> senders;
  /// The view in which each node last joined.
  std::map<node_id, int64_t> joined_in;
  /// With servers: the view in which each node last got edges after having
  /// none.
  std::map<node_id, int64_t> reconnected_in;
  /// Nodes that turned out to have no saved state. They rejoin with a copy of
  /// another node's state (the donor's) instead.
  std::set<node_id> stateless;
  std::map<node_id, unreachable_node> unreachable;
  /// The last reported step of each worker.
  std::map<node_id, int64_t> steps;
  partition_set partitions;
  /// The view since which a server has had no reachable worker.
  std::optional<int64_t> isolated_since;

  /// Number and first step of the latest view.
  int64_t number = 0;
  int64_t from_step = 0;
  /// Numbers of proposals, pauses and scheduled faults so far.
  int64_t attempt = 0;
  int64_t pauses = 0;
  int64_t injected_faults = 0;

  std::multimap<std::chrono::nanoseconds, membership_timer> timers;
  /// When the actor's earliest pending wake-up message (`tick_atom`) arrives.
  std::optional<std::chrono::nanoseconds> armed;
};

} // namespace caps
