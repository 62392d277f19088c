#pragma once

#include "messages/compressed.hpp"
#include "messages/membership.hpp"
#include "messages/protocol_message.hpp"
#include "messages/run_control.hpp"
#include "messages/traced_message.hpp"
#include "messages/types.hpp"
#include "messages/work_report.hpp"

#include <caf/fwd.hpp>
#include <caf/replies_to.hpp>
#include <caf/typed_actor.hpp>

// The typed interfaces of the actors that manage a run: which messages each
// accepts. Nodes and delay injectors also take process-local messages, so their
// interfaces are in actors/node/node_actor.hpp and
// actors/links/delay_injector.hpp.

namespace caps {

/// Starts the nodes of a run and decides when it is over.
using coordinator_actor = caf::typed_actor<
  // Starts or resumes all nodes.
  caf::reacts_to<start_training>,
  // Counts the steps made.
  caf::reacts_to<progress>,
  // Counts the node as done; the run is over when all are.
  caf::reacts_to<node_finished>,
  // Forwards a node's log line to the observer.
  caf::reacts_to<node_event>,
  // Forwards protocol metrics to the observer.
  caf::reacts_to<node_metrics>,
  // Forwards the report to the observer.
  caf::reacts_to<work_report>,
  // Receives a node's answer to a `model_request`.
  caf::reacts_to<evaluation_report>,
  // Receives a node's snapshot marker.
  caf::reacts_to<snapshot_marker>,
  // Checks whether a run snapshot has ended, or the next one is due.
  caf::reacts_to<caf::update_atom>,
  // Expects markers only from the members of a new view.
  caf::reacts_to<node_view>,
  // Stops the run with an error.
  caf::reacts_to<node_failed>,
  // Stops the run early, keeping the results so far.
  caf::reacts_to<stop_training>,
  // Requests an evaluation or ends training, as the run's `time_plan` says.
  caf::reacts_to<caf::tick_atom>,
  // Checks the stop timeout.
  caf::reacts_to<caf::timeout_atom>>;

/// Evaluates the nodes' models on held-out data.
using evaluator_actor = caf::typed_actor<
  // Evaluates the parameters; reports a row per node once every node has
  // reached the epoch.
  caf::reacts_to<evaluation_report>,
  // Computes the consensus distance once all nodes have reported the round.
  caf::reacts_to<node_report>,
  // Receives a node's snapshot marker.
  caf::reacts_to<snapshot_marker>,
  // Expects markers only from the members of a new view.
  caf::reacts_to<node_view>,
  // Stops waiting for an offline node.
  caf::reacts_to<node_offline>,
  // Resumes waiting for a node that has rejoined.
  caf::reacts_to<node_online>,
  // Tells whether the reports so far have stopped the run early.
  caf::replies_to<caf::get_atom>::with<bool>,
  // Reports the rows that still wait for other nodes.
  caf::replies_to<caf::flush_atom>::with<caf::ok_atom>>;

/// Maintains the membership view, the numbered list of live nodes, that all
/// nodes agree on.
using membership_actor = caf::typed_actor<
  // Starts the fault schedule.
  caf::reacts_to<start_training>,
  // A node has made its last step.
  caf::reacts_to<node_finished>,
  // A node answers a proposed view with the last step that it may start before
  // it receives that view.
  caf::reacts_to<view_bound>,
  // A node has finished joining.
  caf::reacts_to<node_joined>,
  // A node asks to rejoin.
  caf::reacts_to<rejoin_request>,
  // A process is lost.
  caf::reacts_to<nodes_lost>,
  // A process has rejoined.
  caf::reacts_to<process_rejoined>,
  // A process asks to leave the run; its nodes leave in the next view.
  caf::reacts_to<drain_request>,
  // A node reports its step count.
  caf::reacts_to<progress>,
  // A node has computed a non-finite gradient.
  caf::reacts_to<update_rejected>,
  // The coordinator has saved its state for a run snapshot.
  caf::reacts_to<snapshot_marker>,
  // The run is stopping; unreachable nodes are declared dead.
  caf::reacts_to<stop_training>,
  // The next fault or timer is due.
  caf::reacts_to<caf::tick_atom>>;

/// Represents one process of a multi-process run to the hub.
using host_actor = caf::typed_actor<
  // Sends the local nodes their peer tables: the handles of the actors that
  // they send to.
  caf::reacts_to<all_joined>,
  // Receives the snapshot to resume from, before `all_joined`.
  caf::reacts_to<snapshot_chunk>,
  // The run is over; the process may end.
  caf::reacts_to<run_over>>;

/// Coordinates the startup and shutdown of a run's processes, from the head.
using hub_actor = caf::typed_actor<
  // Registers a process; sends `all_joined` after the last one.
  caf::reacts_to<process_joined>,
  // Marks a process as connected; starts the run after the last one.
  caf::reacts_to<process_connected>,
  // Forwards a process's traffic statistics to the observer.
  caf::reacts_to<link_report>,
  // A process is lost: the run stops or continues without its nodes.
  caf::reacts_to<process_lost>,
  // A process asks to leave or is released.
  caf::reacts_to<drain_request>,
  // Stops the run early, keeping the results so far.
  caf::reacts_to<stop_training>,
  // Receives a process's share of a run snapshot.
  caf::reacts_to<snapshot_chunk>,
  // Broadcasts the end of the run.
  caf::reacts_to<run_over>>;

/// Registers all messages and errors of this project; call before the actor
/// system is created.
void add_messages(caf::actor_system_config& config);

} // namespace caps
