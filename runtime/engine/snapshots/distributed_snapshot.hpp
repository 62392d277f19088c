#pragma once

#include "actors/coordination/coordinator.hpp"
#include "actors/evaluation/evaluator.hpp"
#include "actors/membership/membership.hpp"
#include "actors/observation/event_sink.hpp"
#include "actors/observation/run_snapshot.hpp"
#include "models/io/safetensors.hpp"
#include "runtime/engine/planning/plan.hpp"
#include "runtime/engine/snapshots/in_flight.hpp"
#include "runtime/engine/snapshots/observation_log.hpp"

#include <caf/fwd.hpp>

#include <atomic>
#include <chrono>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace caps {

/// Takes consistent run snapshots on the real clock without pausing the nodes
/// (Chandy and Lamport, "Distributed Snapshots", 1985). It sits between the
/// nodes and the recorder. The coordinator begins snapshots by elapsed time and
/// at a stop, and the recorder at an interval that the user has set.
///
/// A snapshot is a cut after one event, in event start order. Each node saves
/// its state before its next event, and messages sent before the cut but not
/// yet handled are saved as in flight. The coordinator and evaluator align node
/// reports on barrier markers.
///
/// With several processes, each saves its own share. Messages carry the
/// sender's snapshot number (Lai and Yang, "On Distributed Snapshots", 1987). A
/// higher number makes the receiver take that snapshot first, and a lower
/// number marks the message as in flight.
///
/// An edge may be idle for a long time, so each node also sends a marker over
/// its edges. A share is complete once every edge from another process has
/// delivered a marker, or its sender has finished.
///
/// Under elastic membership, the membership actor is saved after the
/// coordinator. A snapshot is valid only if it and all members are in the same
/// view, with no view change, pause or partition in progress. Nodes whose
/// process is down are left out.
class distributed_snapshot final : public event_sink {
public:
  /// All referenced objects must outlive this one.
  /// @param next the recorder
  /// @param observer observes the head's actors; null if they run in another
  ///   process
  /// @param submit receives this process's share of each snapshot; empty if the
  ///   process hosts the entire run
  distributed_snapshot(event_sink& next, const run_plan& plan,
                       caf::actor_system& system,
                       const std::vector<node_id>& local_nodes,
                       run_observer* observer,
                       std::function<void(run_snapshot)> submit);

  /// Configures an actor of the head to participate in snapshots.
  void install_hooks(membership_config& config);
  void install_hooks(coordinator_config& config);
  void install_hooks(evaluator_config& config);

  // -- implementation of event_sink -------------------------------------------

  event_ticket begin(const event_begin& event) override;
  void end(const event_end& event) override { next_.end(event); }
  void note(node_id node, const event_ticket& event, bool failure,
            const std::string& text) override {
    next_.note(node, event, failure, text);
  }
  std::optional<snapshot_frequency> snapshots() const override {
    return next_.snapshots();
  }
  void save_node(saved_node saved) override;
  int64_t latest_snapshot() const override { return states_; }
  bool has_remote_nodes() const override {
    return local_node_count_ < plan_.nodes.size();
  }
  void discard(node_id to, const observed_message& message) override;
  void end_edge(node_id from, node_id to) override;
  void drain_edge(node_id from, node_id to, int64_t number) override;
  bool take(node_id to, const observed_message& message,
            std::chrono::nanoseconds delay) override;

private:
  /// Sender and receiver.
  using edge = std::pair<node_id, node_id>;
  using in_flight_map = std::map<in_flight_key, in_flight>;

  /// A snapshot in progress.
  struct partial_snapshot {
    int64_t number = 0;
    /// The last event before the cut.
    int64_t position = 0;
    /// Elapsed time of that event, in nanoseconds.
    int64_t time = 0;
    in_flight_map in_flight_messages;
    /// Remote in-edges that may still deliver messages from before the cut.
    std::set<edge> edges;
    /// Remote in-edges that have delivered their marker.
    std::set<edge> drained;
    /// Serialized state by node id; empty until the node has saved it.
    std::vector<shared_bytes> nodes;
    size_t nodes_missing = 0;
    std::vector<node_id> computing;
    /// The membership view that each node saved, and the view that the
    /// membership actor expects of it. Both are indexed by node id.
    std::vector<int64_t> views;
    std::vector<int64_t> expected_views;
    /// State of the coordinator, the evaluator and the membership actor.
    std::vector<tensor_file> heads;
    bool has_evaluator = false;
  };

  bool is_local_node(node_id id) const {
    return is_local_[static_cast<size_t>(id)];
  }
  /// Begins snapshot `number`, whose cut follows the event `position`.
  void open(int64_t number, int64_t position);
  /// Saves a message as in flight if another process sent it before the cut.
  void record_remote_message(node_id to, const observed_message& message);
  /// Gives up snapshot `number`, and tells the head; later ones are unaffected.
  void abandon(int64_t number);
  void prune_dropped_messages();
  template <class Head>
  void save_head_actor(const char* name, Head& actor_state,
                       observation_log& observations);
  void save_membership(membership_state& actor_state, int64_t number);
  /// Whether all parts of the current snapshot have arrived.
  bool is_complete() const;
  /// Passes the snapshot to the recorder if it is complete.
  void finish();
  /// Converts a complete snapshot to the format that both clocks restore.
  run_snapshot translate_snapshot(partial_snapshot snapshot);
  /// Turns snapshots off for the rest of the run.
  void abandon_snapshots();

  event_sink& next_;
  const run_plan& plan_;
  caf::actor_system& system_;
  /// Indexed by node id.
  std::vector<bool> is_local_;
  size_t local_node_count_;
  std::function<void(run_snapshot)> submit_;
  /// Observations of the head's actors; each is accessed only by its actor.
  std::optional<observation_log> membership_log_;
  std::optional<observation_log> coordinator_log_;
  std::optional<observation_log> evaluator_log_;

  /// Whether the recorder decides when snapshots are due.
  bool follows_recorder_;

  /// Held while a snapshot is passed on, to keep the snapshots in order.
  std::mutex submit_mutex_;
  std::mutex mutex_;
  /// Messages in flight to local nodes.
  in_flight_map in_flight_;
  /// Remote in-edges whose sender has finished.
  std::set<edge> ended_edges_;
  /// The observations that no snapshot holds yet.
  std::vector<std::string> observed_;
  /// Map size at which dropped messages are pruned.
  size_t prune_threshold_ = 1024;
  /// Sequence number and time of the latest started event.
  int64_t position_ = 0;
  int64_t time_ = 0;
  /// The number of the latest snapshot that has begun; 0 before the first.
  std::atomic<int64_t> states_ = 0;
  /// The snapshot in progress, if any.
  std::optional<partial_snapshot> state_;
  /// Whether a snapshot is being passed to the recorder.
  bool submitting_ = false;
  std::atomic<bool> enabled_ = true;
  /// The latest snapshot that this process has passed on or given up.
  std::atomic<int64_t> last_ended_ = 0;
};

} // namespace caps
