// A node's reports to the evaluator, the coordinator and the recording.

#include "actors/node/node.hpp"

#include "actors/node/payload_tensor.hpp"
#include "models/io/state_archive.hpp"

#include <caf/send.hpp>

#include <algorithm>
#include <iterator>
#include <limits>
#include <utility>

namespace caps {

/// Whether this node applies the scenario's optimizer.
bool node::updates() const {
  return role() == node_role::peer
         || (role() == node_role::worker)
              == environment_->protocol->servers().workers_update;
}

void node::send_snapshot(moment when) {
  node_snapshot x;
  x.stamp = next_stamp();
  reported_ = std::max(trained_.epochs_begun(), reported_ + 1);
  x.epoch = reported_;
  x.final = when != moment::end_of_epoch;
  x.crashed = when == moment::crash;
  x.time = now().count();
  batch_metrics_.move_to(x, environment_->train->shape().classes);
  x.bytes_sent = outbox_.bytes_sent();
  x.messages_sent = outbox_.messages_sent();
  x.edges = outbox_.records();
  x.learning_rate = updates() ? trained_.last_rate()
                              : std::numeric_limits<double>::quiet_NaN();
  // A worker holds only a stale copy of the servers' parameters.
  if (role() != node_role::worker && !x.crashed) {
    x.weights = weights_payload();
    x.buffers = to_payload(parameters().buffers().read());
  }
  caf::anon_send(evaluator_, std::move(x));
  send_metrics();
}

void node::report_round() {
  if (environment_->report_every == 0 || role() != node_role::peer)
    return;
  if (step() % (environment_->report_every * communication().schedule->round())
      == 0)
    caf::anon_send(evaluator_,
                   node_report{next_stamp(), now().count(), weights_payload()});
}

void node::send_metrics() {
  node_metrics x;
  x.values = protocol_.metrics();
  // Stall metrics are reported only after a membership change.
  if (auto stalls = stalls_.take(); views_.number() > 0)
    std::ranges::move(stalls, std::back_inserter(x.values));
  if (x.values.empty())
    return;
  x.stamp = next_stamp();
  x.epoch = reported_;
  x.time = now().count();
  caf::anon_send(coordinator_, std::move(x));
}

void node::record_weights(snapshot_reason reason, int64_t round) {
  // A worker holds only a stale copy of the servers' parameters.
  if (events_.is_traced() && events_.snapshots() && role() != node_role::worker)
    events_.keep({reason, trained_.epoch(), round, {}, {}},
                 parameters().buffers());
}

void node::record_weights_if_due() {
  auto rhythm = events_.snapshots().value_or(snapshot_frequency{0, 0});
  if (rhythm.per_epoch > 0) {
    if (trained_.ends_epoch_fraction(rhythm.per_epoch))
      record_weights(snapshot_reason::epoch, trained_.parts(rhythm.per_epoch));
  } else if (rhythm.every > 0 && trained_.ends_epoch(rhythm.every)) {
    record_weights(snapshot_reason::epoch, trained_.epoch() / rhythm.every);
  }
}

std::string node::serialize_state() {
  state_writer writer;
  return visit_state(writer) ? to_safetensors(writer.contents())
                             : std::string{};
}

void node::save_for_run_snapshot(int64_t number) {
  events_.save_node(serialize_state(), gradients_.in_progress() != nullptr);
  state_mark here{{id(), step(), sequence_, 0}, number};
  caf::anon_send(coordinator_, here);
  caf::anon_send(evaluator_, here);
}

void node::save_after_finish(int64_t number) {
  if (phase_ == phase::finished)
    events_.save_finished_node(number, [this] { return serialize_state(); });
}

void node::announce_end() {
  if (environment_->events != nullptr && environment_->events->end_node(id()))
    outbox_.broadcast_control(
      caf::make_message(node_finished{{id(), step(), 0, 0}}));
}

void node::note(const std::string& text) {
  report_event(event_severity::warning, text);
}

void node::degrade(const std::string& text) {
  report_event(event_severity::degraded, text);
}

void node::report_event(event_severity severity, const std::string& text) {
  if (events_.is_traced())
    events_.note(false, text);
  caf::anon_send(coordinator_,
                 node_event{next_stamp(), now().count(), text, severity});
}

} // namespace caps
