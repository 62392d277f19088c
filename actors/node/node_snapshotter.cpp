// Saves and restores the complete state of a node, for run snapshots. A node
// can be saved only if it is settled: no membership change, pause or network
// partition involves it.
//
// On the real clock, training continues during a snapshot. A node saves itself
// when a marker reaches it, or before its first event after the snapshot has
// begun in its process. Messages between processes carry their sender's
// snapshot number, by which `distributed_snapshot` recognizes those in flight.
//
// A marker tells its receiver that the sender's earlier messages precede the
// snapshot. Markers go to the coordinator and the evaluator, and to the
// neighbors if the run has several processes.
//
// Under client-level privacy, nodes save only what they have released: the
// server the state that follows from its noised sums, and a client next to
// nothing. No messages are saved, so the pending round is repeated.

#include "actors/node/node_snapshotter.hpp"

#include "messages/base/errors.hpp"
#include "models/io/state_archive.hpp"
#include "models/tensor/random_state.hpp"
#include "models/tensor/state_values.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace caps {

bool node_snapshotter::is_settled() const noexcept {
  // A launched program keeps its state on its call stack, which cannot be
  // saved.
  if (parts_.environment->protocol->program())
    return false;
  // A restored run starts all nodes that have not finished, and needs a server.
  if (is_withheld() && !parts_.status.is_training())
    return parts_.status.is_finished() && parts_.training.idles();
  return parts_.status.is_finished()
         || (membership_.is_settled() && computation_.is_settled()
             && !parts_.status.is_paused()
             && !parts_.messenger.links().is_partitioned());
}

bool node_snapshotter::is_withheld() const noexcept {
  return !parts_.disclosures.allows(disclosure::trace);
}

void node_snapshotter::visit_released_state(state_visitor& visitor) {
  if (parts_.environment->is_elastic)
    visit_nested(visitor, "membership", membership_);
  auto is_finished = parts_.status.is_finished();
  visit_value(visitor, "is_finished", is_finished);
  if (is_finished)
    parts_.status.enter(node_status::phase::finished);
  if (is_state_reader(visitor)) // it has joined by now
    parts_.config.absent = false;
  auto shows_rounds = parts_.disclosures.allows(disclosure::participation);
  if (shows_rounds)
    parts_.messenger.visit_state(visitor);
  if (parts_.training.idles()) {
    auto step = shows_rounds ? parts_.step() : int64_t{0};
    visit_value(visitor, "step", step);
    return;
  }
  parts_.training.visit_state(visitor);
  visit_random(visitor, "protocol stream", stepper_.stream());
  call_scope scope{parts_.site("visit_state")};
  visitor.enter("protocol");
  parts_.protocol->visit_state(visitor);
  visitor.leave();
}

void node_snapshotter::visit_state(state_visitor& visitor) {
  if (is_withheld())
    return visit_released_state(visitor);
  computation_.inspect([&] {
    // Membership comes first: restoring it sets the neighbors and may replace
    // the protocol instance, on which the later parts depend.
    if (parts_.environment->is_elastic)
      visit_nested(visitor, "membership", membership_);
    parts_.status.visit_state(visitor);
    parts_.device.visit_state(visitor);
    parts_.messenger.visit_state(visitor);
    parts_.reporter.visit_state(visitor);
    parts_.events.visit_state(visitor);
    stepper_.visit_state(visitor);
    if (parts_.protocol) {
      call_scope scope{parts_.site("visit_state")};
      visitor.enter("protocol");
      parts_.protocol->visit_state(visitor);
      visitor.leave();
    }
    parts_.reporter.models().visit_state(visitor);
  });
}

void node_snapshotter::save(int64_t number) {
  // A snapshot can reach a node before its start signal does. It is then
  // dropped, because a restored run would never start that node.
  auto submit = [this](saved_node node) {
    if (is_withheld()) // such a node traces no events
      parts_.environment->events->save_node(std::move(node));
    else
      parts_.events.save_node(std::move(node));
  };
  saved_node result{parts_.id(), number,
                    is_settled() && !parts_.status.is_idle()};
  try {
    state_writer writer;
    if (result.is_settled)
      visit_state(writer);
    auto state = writer.contents();
    result.state = &state;
    if (parts_.status.is_training())
      result.view = parts_.views.number();
    // The snapshot must also include the messages in flight from these senders.
    if (parts_.status.is_training() && !is_withheld()) {
      result.computes = computation_.is_computing();
      for (const auto& sender : parts_.config.in_neighbors)
        result.senders.push_back(sender.id);
    }
    submit(std::move(result));
  } catch (const std::exception& problem) {
    // The run continues without this snapshot.
    parts_.reporter.warn(
      fmt::format("node {} cannot be saved in a run snapshot: {}", parts_.id(),
                  message_of(problem)));
    submit({parts_.id(), number, /*is_settled=*/false});
  }
}

void node_snapshotter::save_and_mark(int64_t number) {
  save(number);
  snapshot_marker marker{
    parts_.disclosures.release(message_stamp{parts_.id(), parts_.step(),
                                             parts_.messenger.sequence(), 0}),
    number};
  parts_.reporter.send_marker(marker);
  if (parts_.events.has_remote_nodes())
    parts_.messenger.broadcast_control(caf::make_message(marker));
}

bool node_snapshotter::defer(int64_t number) {
  number = std::max(number, parts_.events.latest_snapshot());
  auto& gate = parts_.reporter.gate();
  if (!parts_.events.lacks_snapshot(number) || gate.is_stopping()
      || !computation_.is_result_pending())
    return false;
  deferred_ = std::max(deferred_, number);
  gate.close_for_snapshot();
  return true;
}

void node_snapshotter::save_if_deferred() {
  if (deferred_ == 0)
    return;
  handle_marker({{}, std::exchange(deferred_, 0)});
  parts_.reporter.gate().open_after_snapshot();
}

void node_snapshotter::handle_marker(const snapshot_marker& marker) {
  auto from = marker.stamp.source; // `no_node` for the coordinator
  // Without events, only the coordinator's marker makes a node save itself.
  if (is_withheld() ? from == no_node && parts_.environment->events != nullptr
                    : parts_.events.lacks_snapshot(marker.number)) {
    // Nobody expects a marker from a node that is finished or offline.
    if (parts_.status.is_training())
      save_and_mark(marker.number);
    else if (from == no_node)
      save(marker.number);
  }
  if (auto events = parts_.environment->events; events && from != no_node)
    events->drain_edge(from, parts_.id(), marker.number);
}

} // namespace caps
