#pragma once

#include "actors/membership/fault_schedule.hpp"
#include "actors/membership/membership_record.hpp"
#include "actors/observation/run_observer.hpp"
#include "messages/actors.hpp"
#include "messages/error_code.hpp"
#include "models/training/model_parts.hpp"

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

namespace caps {

/// The membership settings and injected faults of a run.
struct membership_rules {
  full_graph graph;
  std::vector<fault> faults;
  /// Nodes that join later.
  std::set<node_id> absent;
  /// Failure detection timeout: an unresponsive node is evicted after this
  /// time.
  std::chrono::nanoseconds deadline = std::chrono::seconds{1};
  /// Whether node processes are declared lost by an adaptive heartbeat timeout
  /// instead of `deadline`.
  bool adaptive = false;
  /// The run fails with fewer training nodes than this.
  int64_t min_nodes = 1;
  /// Whether rejoining nodes restore their own saved state.
  bool restore_own_state = false;
  /// Whether all nodes draw the same rows, so that none can rejoin.
  bool is_aligned = false;
  /// Each needs a live owner, from which a joining owner copies it.
  std::vector<model_part> parts{};
};

struct membership_state;

/// Configuration of the `membership` actor.
struct membership_config {
  std::shared_ptr<const membership_rules> rules;
  uint64_t seed = 0;
  /// All nodes, by id.
  std::vector<node_handle> nodes;
  /// The parameter servers among them.
  std::set<node_id> servers;
  /// Whether training is synchronous, so that nodes must agree on the step at
  /// which a view takes effect.
  bool synchronous = false;
  /// Whether the protocol tolerates dropped messages.
  bool tolerates_drops = true;
  /// Whether nodes take over the samples of absent ones, for which each needs
  /// the list of all members.
  bool redistributes_samples = false;
  /// Timeout for replies to a proposal; defaults to
  /// `membership_rules::deadline`. Set when failures are detected elsewhere.
  std::optional<std::chrono::nanoseconds> proposal_timeout{};
  /// Whether a slow transfer from a node's process is advancing, behind which
  /// its reply may be queued. Null in a single process.
  std::function<bool(node_id)> is_transferring{};
  /// Receives views, and `node_offline` on behalf of nodes that cannot send it.
  caf::actor evaluator{};
  /// Called once the nodes of a draining process, one that has asked to leave
  /// the run, have left the view. The process may then exit.
  std::function<void(uint32_t process)> released{};
  /// Whether a restarted process is alive and still loading, which extends the
  /// wait for a server or its workers. Null in a single process.
  std::function<bool()> is_process_loading{};
  /// Called with the actor's state and the number of a run snapshot, after the
  /// coordinator has been saved.
  std::function<void(membership_state&, int64_t number)> save_state{};
  /// State to resume from on the real clock; null for a new run.
  std::shared_ptr<const membership_record> from{};
  /// Outlives the membership actor.
  run_observer* observer = nullptr;
};

/// The state and logic of the `membership` actor. The base class has the part
/// that run snapshots store. This class adds the state of changes in progress.
/// See runtime/docs/reference/membership_rules.md for the rules.
struct membership_state : membership_record {
  static inline const char* name = "membership";

  explicit membership_state(membership_actor::pointer itself) : self(itself) {}

  using duration = std::chrono::nanoseconds;
  using process_change
    = std::variant<nodes_lost, process_rejoined, drain_request>;

  void initialize(membership_config settings);
  /// Called when the coordinator starts the run, or resumes it `elapsed` after
  /// its start.
  void start(caf::actor head, duration elapsed);
  /// Continues from a restored `membership_record`.
  /// @param start_time clock time at which the run started
  void attach(caf::actor head, duration start_time);
  /// Whether the `membership_record` is the whole state: no view change, join,
  /// pause or partition is in progress.
  bool is_settled() const;
  /// Handles all timers and injected faults that are due, in time order.
  void tick();

  // -- faults -----------------------------------------------------------------

  void inject_fault(const fault& fault);
  void inject_fault(const fault& fault, node_id node);
  /// Crashes a node and removes it from the view.
  /// @param returns whether the node may rejoin later
  void crash(node_id id, bool returns);
  /// Applies a `fault_kind::unavailable`.
  void begin_absence(const fault& fault, node_id id);
  /// Whether the availability trace keeps a node from rejoining now.
  bool is_unavailable(node_id id) const;
  void start_partition(const fault& fault);
  void heal_partition(int64_t number);
  /// Triggers a view change so that no node waits for messages dropped by the
  /// partition.
  void recover_from_drops(const network_partition& ended);
  /// Whether a detected partition removes the edge between two nodes from the
  /// view.
  bool is_edge_cut(node_id a, node_id b) const;
  /// A parameter server that no worker can reach.
  std::optional<node_id> isolated_server() const;
  /// Fails the run if a server stays isolated for too long.
  void watch_isolated_server();
  /// Notifies the affected nodes that their links are cut or restored.
  void broadcast_partition(const network_partition& partition, bool cut);

  // -- leaving and rejoining --------------------------------------------------

  /// Removes a node from the next view, and gives it the status `to`.
  /// @returns whether a view change must follow: the node was present, and the
  ///   run can continue without it
  bool remove(node_id id, member_status to);
  /// Applies a process's loss, return or leave, or defers it until the run
  /// starts.
  void handle_process_change(const process_change& event);
  /// Removes all nodes of a failed process; their state is lost.
  void lose(const nodes_lost& message);
  /// Lets the nodes of a restarted process rejoin.
  void readmit(const process_rejoined& message);
  /// Starts a view change without the nodes of a process that asks to leave.
  void drain(const drain_request& request);
  /// Marks the nodes of draining processes offline and releases the processes.
  void release();
  /// How long to wait for nodes that may still join.
  duration rejoin_timeout() const;
  void evict_unresponsive(node_id id, duration silent);
  /// Starts a view change that lets an offline node join, if it is reachable.
  void readmit(node_id id);
  /// Handles the request of an evicted node, or of one that lacks saved state,
  /// to rejoin. Its state then comes from a donor, a live node that sends its
  /// own.
  void handle_rejoin_request(node_id id);
  /// Removes a node that has computed a non-finite update. Unless the node has
  /// given up, it rejoins with another node's state.
  void handle_rejected_update(const update_rejected& rejection);
  void handle_finish(const message_stamp& last);
  void abandon_offline_nodes();
  /// Stops the workers that cannot learn from a server that it has finished.
  /// @param last_view the last view in which the server took part
  void stop_unreachable_workers(node_id server, int64_t last_view);
  /// Reports a crash to the coordinator on behalf of an unreachable node.
  void declare_dead(node_id id, const std::string& text);
  /// Stops view changes and declares unreachable nodes dead.
  void stop();
  /// Number of workers or peers that hold the training state.
  int64_t count_training_nodes() const;
  bool check_min_nodes();
  /// Whether every part of the model has an owner; fails the run otherwise.
  bool check_parts();
  /// Whether the others must wait for a paused node, instead of evicting it.
  bool is_irreplaceable(node_id id) const;
  /// Whether any node may still rejoin.
  bool any_offline() const;
  void fail(node_id id, const std::string& text,
            error_code code = error_code::node_lost);
  std::set<node_id> live_nodes() const;

  // -- view agreement ---------------------------------------------------------

  /// Starts a view change for an event that happened `ago` before now.
  void change(const std::string& cause, duration ago = {});
  /// Like `change`, for a failure that is no injected fault. It degrades the
  /// run.
  void change_after_failure(const std::string& cause, duration ago = {});
  /// Asks all members for their step bounds, or commits at once if the run is
  /// asynchronous. Restarts a proposal that is in progress.
  void propose();
  std::set<node_id> active_senders() const;
  void record_senders();
  /// Proposes `view`, listing the lost nodes so that members stop waiting for
  /// them before it takes effect.
  void send_proposals(int64_t view);
  /// Counts a reply to the proposal, and commits after the last one.
  void handle_bound(const view_bound& reply);
  /// Creates the next view and sends it to the nodes.
  void commit();
  void report_view(const std::vector<node_id>& members);
  /// Tells the coordinator and the evaluator which nodes are in the view.
  void announce_members() const;
  node_id donor_of(node_id id) const;
  /// Whether any other node of the run owns all parts of node `id`.
  bool has_replica(node_id id) const;
  /// Whether the node sends nothing until the next view.
  bool is_missing(node_id id) const;
  /// Whether a joining node can still get its initial state.
  bool has_reachable_donor(node_id id) const;
  void admit_joiners();
  /// Whether a server has finished, so that workers can no longer pull
  /// parameters.
  bool servers_have_finished() const;
  bool is_awaited_server(node_id id) const;
  /// Whether the node joins or rejoins in the latest view.
  bool begins(node_id id) const;
  /// Whether the node's process has asked to leave.
  bool is_draining(node_id id) const;
  /// Returns the latest view as it is sent to node `id`.
  /// @param before the node's edges in the previous view
  node_view view_of(node_id id, const std::vector<node_id>& live_nodes,
                    const node_edges& before) const;

  void schedule(const membership_timer& timer);
  void expire(const membership_timer& timer);
  /// Makes sure that `tick` is called when the next timer or fault is due.
  /// Sends no new tick message if a pending one arrives early enough.
  void arm();
  duration now() const;
  const caf::actor& handle_of(node_id id) const;
  auto& status_of(this auto& state, int64_t id) {
    return state.nodes[static_cast<size_t>(id)];
  }

  membership_actor::pointer self;
  membership_config config;
  caf::actor coordinator;
  std::optional<fault_schedule> faults;
  /// Leaving nodes that are not in the latest view, but may still be making
  /// their steps before that view takes effect.
  std::set<node_id> ending;
  /// The state donor of each joining node; the node itself if it restores its
  /// own state.
  std::map<node_id, node_id> donors;
  /// Paused nodes and the sequence number of their pause.
  std::map<node_id, int64_t> paused;
  /// Evicted nodes that may be alive and unaware of their eviction.
  std::set<node_id> suspected;
  /// Finished or removed nodes whose process has exited or is lost.
  std::set<node_id> ended_and_down;
  /// Processes that have asked to leave, with their nodes.
  std::map<uint32_t, std::vector<node_id>> draining;

  /// What happened to processes before the run started, in order.
  std::vector<process_change> early_changes;

  /// The reasons for the next view, in words. The two times tell when the first
  /// change was detected, and when the earliest one occurred.
  std::vector<std::string> causes;
  duration detected_at{0};
  duration happened{0};
  /// Whether an unplanned failure is among `causes`.
  bool after_failure = false;
  /// The proposal in progress: its outstanding replies and the largest step
  /// bound so far.
  bool proposing = false;
  std::set<node_id> awaited;
  int64_t bound = 0;

  duration started{0};
  bool stopped = false;

  /// The steps that each node has taken, if its process can be lost. Snapshots
  /// hold the coordinator's counts, from which these come.
  std::map<node_id, int64_t> taken_steps;
};

/// The actor that manages elastic membership. It injects faults, detects nodes
/// that fail or rejoin, and maintains the view: the numbered list of live
/// nodes, with their edges. Synchronous nodes must all switch to a new view at
/// the same step, or they would wait for messages that are never sent:
///
/// 1. On a change, the actor sends `view_proposal` to all live nodes.
/// 2. Each node promises not to start a step after some b (`view_bound`).
/// 3. The actor commits a `node_view` that all nodes enter at step max(b) + 1.
///
/// In asynchronous runs, a node enters a view as soon as it receives it.
membership_actor::behavior_type
membership(membership_actor::stateful_pointer<membership_state> self,
           membership_config config);

} // namespace caps
