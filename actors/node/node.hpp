#pragma once

#include "actors/node/membership/node_membership.hpp"
#include "actors/node/messaging/node_backpressure.hpp"
#include "actors/node/messaging/transfer_watch.hpp"
#include "actors/node/node_actor.hpp"
#include "actors/node/node_config.hpp"
#include "actors/node/node_context.hpp"
#include "actors/node/node_parts.hpp"
#include "actors/node/node_snapshotter.hpp"
#include "actors/node/step/node_stepper.hpp"

#include <caf/typed_event_based_actor.hpp>

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace caps {

/// The actor for one training participant: a peer, worker or parameter server.
///
/// The node handles each message as one event (see `run_event`), which is the
/// unit of recording and replay. A typical step runs as follows:
///
/// 1. The protocol asks its `node_context` to compute a gradient.
/// 2. `node_computation` submits a job, and the node later receives `computed`.
/// 3. The protocol exchanges messages through `node_messenger`.
/// 4. The protocol calls `finish_step`, and `node_reporter` sends any report.
///
/// This class only starts and ends the node and routes its messages, which
/// `node_actor` lists. `node_membership` handles membership views (numbered
/// lists of live nodes) and joining, `node_backpressure` makes the node wait
/// for full edges, `node_snapshotter` saves the node, and `node_parts` holds
/// the shared state.
class node final : public node_actor::base {
public:
  using duration = node_context::duration;

  node(caf::actor_config& config,
       std::shared_ptr<const node_environment> environment, node_config own);

  ~node() override;

  const char* name() const override { return "node"; }

  behavior_type make_behavior() override;

  void on_exit() override;

  // -- direct access between two events; see `node_visit` ---------------------

  node_id id() const noexcept { return parts_.id(); }

  int64_t step() const noexcept { return parts_.step(); }

  bool is_training() const noexcept { return parts_.status.is_training(); }

  const std::vector<neighbor>& in_neighbors() const noexcept {
    return parts_.config.in_neighbors;
  }

  /// The parameters, optimizer and step.
  training_state& training() noexcept { return parts_.training; }

  /// Null while the node runs no protocol.
  protocol* current_protocol() { return parts_.protocol.get(); }

  /// Waits for the pending computation and returns it, or null. See
  /// `node_computation::completed_job`.
  const gradient_job* completed_job() const {
    return computation_.completed_job();
  }

  /// Waits for a pending computation, and returns whether it has thrown.
  bool has_failed_computation() const {
    return computation_.is_computing() && completed_job() == nullptr;
  }

  /// Handles a `transfer_progress` for each neighbor, and the donor of a
  /// joining node, whose messages come over a real link with a slow transfer.
  void notice_transfers(const std::function<bool(node_id)>& uses_link);

  /// Tells the protocol, as one event, that `peer` is not silent for the next
  /// `lasts`. A replay calls it for each such event of the recording.
  void report_transfer(node_id peer, duration lasts);

  /// See `node_reporter::current_model`.
  evaluation_report current_model() { return parts_.reporter.current_model(); }

  /// Returns the node's pending waits, for deadlock diagnostics.
  std::vector<waiting> waits() const;

  /// Saves or restores all state needed to resume the node exactly. Restoring
  /// requires a node with the same configuration that has its `peer_table` and
  /// has not started. A pending gradient is awaited and saved as completed.
  /// In-flight messages and timers are not included.
  /// @pre `is_settled()`
  void visit_state(state_visitor& visitor) {
    snapshotter_.visit_state(visitor);
  }

  /// Whether no view change, pause or partition involves the node.
  bool is_settled() const noexcept { return snapshotter_.is_settled(); }

  /// Makes a restored node buffer its messages until `resume_node`.
  void pause() noexcept {
    parts_.status.set_paused(!parts_.status.is_finished());
  }

  /// Marks this node as the replacement for a node whose process was lost. Call
  /// it before the node starts.
  void mark_restarted() noexcept { parts_.config.is_restarted = true; }

  /// Ends the node without an event, because its process is cut off from the
  /// run. Returns the state that it keeps for its next incarnation (the
  /// protocol's retained state and the node's local tensors), or an empty
  /// string if there is none.
  std::string withdraw();

  /// Passes the result of `withdraw` to the node's next incarnation, which must
  /// not have started.
  void inherit(const std::string& retained);

  /// Saves or restores the outgoing links and the `transfer_watch`. Restoring
  /// requires that the node has its `peer_table`.
  void visit_links(state_visitor& visitor);

  /// See `node_backpressure::held`.
  const std::vector<caf::message>& held_by_backpressure() const noexcept {
    return backpressure_.held();
  }

  /// Counts all edges as empty, because a replay dictates the next events.
  void clear_edges() { parts_.messenger.flow().clear(); }

  /// Whether the node has applied the latest mid-run configuration change.
  bool is_config_current() const noexcept;

  /// Marks mid-run changes as already included in the node's configuration.
  void mark_config_applied() {
    applied_config_ = parts_.environment->updated_config;
  }

  /// The currently scheduled crash time since training started, if any.
  const std::optional<duration>& crash_time() const;

  /// Sets a timer for `crash_time` if the node is training. Call it again after
  /// a mid-run change; the node ignores timers that are outdated or repeated.
  /// @param now the time since training started
  void schedule_crash(duration now);

  /// The device of the node's tensors.
  c10::Device device() const noexcept { return *parts_.config.device; }

private:
  /// A message that arrived during a pause.
  struct held_message {
    std::function<void()> handle;
    bool survives_crash = false;
  };

  // -- when messages are handled ----------------------------------------------
  // Each function returns a CAF handler that calls `process`.

  template <class Message>
  auto at_once();
  /// Holds the message during a pause.
  template <class Message>
  auto unless_paused();
  /// Like `unless_paused`, and also holds the message while the
  /// `evaluation_gate` is closed.
  template <class Message>
  auto unless_suspended();
  /// Like `unless_suspended`, and also leaves the message in the mailbox until
  /// this node has started, because its neighbors may start earlier.
  template <class Message>
  auto once_started();
  /// Treats the message as unknown if membership is fixed.
  template <class Message, class Handler>
  auto if_elastic(Handler handler);

  /// Calls `handle`, and then begins or ends a wait for a full edge.
  template <class Message>
  void process(const Message& message);
  void apply_backpressure();

  // -- messages ---------------------------------------------------------------

  void handle(const peer_table& peers);
  void handle(const start_training& signal);
  void handle(stop_training);
  void handle(model_request request);
  void handle(evaluation_due request);
  void handle(evaluator_status status);
  void handle(computed);
  void handle(const observed_message& message);
  void handle(const sent_in_view& message);
  void handle(const flow_mark& mark);
  void handle(edge_full wait);
  void handle(const transfer_progress& notice);
  void handle(const node_finished& neighbor);
  void handle(const snapshot_marker& marker);
  void handle(const node_visit& visitor);
  void handle(const crash_due& timer);
  void handle(resume_node);
  void handle(pause_node);
  void handle(const view_proposal& proposal);
  void handle(const node_view& view);
  void handle(const inject_crash& fault);
  void handle(abandon_training);
  void handle(const partition_links& fault);
  void handle(const heal_links& fault);
  /// Any other message is for the protocol, and is not wrapped with its origin.
  /// This passes it to `dispatch`, as one event.
  template <class Message>
  void handle(const Message& content);

  // -- events -----------------------------------------------------------------

  /// Runs `work` as one event: traces it, and afterward sends the final reports
  /// if it has ended training.
  /// @param content the received message, for the recording; may be empty
  template <class F>
  void run_event(const event_origin& origin, const caf::message& content,
                 F work);
  void start_on_demand();
  /// Calls `report_transfer` for the nodes that the next event might time out.
  void report_transfers(bool is_timer);
  /// Applies the settings that a fork has changed in the middle of the run.
  void apply_config_change();
  /// Handles, defers or drops a message depending on the view it was sent in.
  void receive_in_view(const observed_message& message);
  /// Hands a message to the protocol, as one event.
  void deliver(const observed_message& message);
  /// Calls the function of the protocol that handles `content`.
  void dispatch(const protocol_message& content);
  void dispatch(deadline_tick);
  void dispatch(const worker_lost& loss);
  /// Fails the node unless `content` holds one of the types above.
  void dispatch(const caf::message& content);

  // -- termination ------------------------------------------------------------

  /// Ends an offline or crashing node, as one event. An empty `reason` selects
  /// `crash_text`.
  void crash_permanently(const std::string& reason = {});
  /// Describes the time and step of a crash; call during an event.
  std::string crash_text() const;
  void report_crash(const std::string& text);
  /// Sends the node's last reports.
  void report_end(node_reporter::trigger when);

  node_parts parts_;
  node_computation computation_;
  node_results results_;
  node_stepper stepper_;
  node_membership membership_;
  node_snapshotter snapshotter_;
  node_backpressure backpressure_;
  transfer_watch transfers_;
  /// The last configuration change applied.
  std::shared_ptr<const std::vector<node_config>> applied_config_;
  std::vector<held_message> held_;
  /// Whether the node has the retained state of its previous incarnation.
  bool has_inherited_ = false;
};

} // namespace caps
