// The actor that turns the nodes' reports into the results of a run. It groups
// the reports into cuts (the models that one evaluation scores, such as all
// peers' after epoch 3), with `peer_cuts` or `server_cuts`.
//
// For a run snapshot on the real clock, each node sends a marker once it has
// saved itself. `gate` buffers its later reports until all markers have
// arrived.

#include "actors/evaluation/evaluator.hpp"

#include "actors/node/serialized_state.hpp"
#include "messages/base/errors.hpp"
#include "models/tensor/state_values.hpp"

#include <type_traits>
#include <utility>

namespace caps {

void evaluator_state::start(evaluator_config config) {
  auto from = std::exchange(config.from, nullptr);
  if (from != nullptr)
    *this = *from;
  gate.begin(static_cast<size_t>(config.nodes));
  // A copied state still points to the parts of the original, so attach anew.
  parts.config = std::move(config);
  parts.scorer.attach(parts.config);
  parts.stopping.attach(parts.config);
  peers.attach(parts);
  servers.attach(parts);
  if (from == nullptr && parts.config.servers.empty())
    peers.expect_all_nodes();
}

void evaluator_state::visit_state(state_visitor& visitor,
                                  caf::actor_system& system) {
  visitor.enter("peers");
  peers.visit_state(visitor, system);
  visitor.leave();
  visitor.enter("servers");
  servers.visit_state(visitor, system);
  visitor.leave();
  parts.restarts.visit_state(visitor, system);
  parts.earlier.visit_state(visitor, system);
  decltype(parts.scored_models) none;
  visit_map(visitor, "scored_models",
            parts.config.omits_scored_models ? none : parts.scored_models,
            [&](evaluation_report& model) {
              visit_serialized(system, visitor, "model", model);
            });
  parts.stopping.visit_state(visitor);
}

cut_collector& evaluator_state::cuts() {
  if (parts.config.servers.empty())
    return peers;
  return servers;
}

void evaluator_state::take(evaluation_report report) {
  if (report.position == earlier_model_position)
    return parts.earlier.add(report);
  if (!report.privacy_events.empty())
    parts.config.observer->notify(
      privacy_spent{report.stamp.source, report.privacy_events, report.final});
  if (report.is_budget_spent)
    parts.stopping.note_spent_budget(report.position);
  // Under elastic membership, a restarted node counts its traffic from 0, and
  // may report an epoch or step that it has reported before.
  if (parts.config.is_elastic) {
    parts.restarts.add_earlier_traffic(report);
    if (!parts.restarts.claim_position(report))
      return;
  }
  cuts().add(std::move(report));
}

void evaluator_state::take(const node_offline& message) {
  if (message.counters_reset)
    parts.restarts.restart(message.stamp.source);
  cuts().set_offline(message.stamp.source);
}

void evaluator_state::flush() {
  flushed = true;
  if (parts.stopping.stopped_at())
    return;
  cuts().flush();
  for (const auto& [node, model] : parts.scored_models)
    parts.config.observer->notify(interim_model{model});
  parts.stopping.report_best();
}

namespace {

using evaluator_pointer = evaluator_actor::stateful_pointer<evaluator_state>;

/// Snapshots the state and releases buffered reports once all markers have
/// arrived.
void open_if_complete(evaluator_state& state) {
  if (!state.gate.is_complete())
    return;
  if (state.parts.config.save_state)
    state.parts.config.save_state(state);
  state.gate.open();
}

/// Processes a node's report, or buffers it during barrier alignment.
template <class T>
void receive_report(evaluator_pointer self, const T& message) {
  auto& state = self->state;
  if (state.flushed)
    return; // from an abandoned node; the other results omit it too
  if (state.gate.holds(message.stamp.source)) {
    auto held = message;
    if (state.gate.is_backlogged())
      held.weights = state.parts.config.spill(message.weights);
    state.gate.hold([self, held] { receive_report(self, held); });
    return;
  }
  state.take(message);
  if constexpr (std::is_same_v<T, evaluation_report>) {
    if (message.final) {
      state.gate.leave(message.stamp.source);
      open_if_complete(state);
    }
  }
}

/// Stops the run when an exception, such as that of a full GPU, ends the actor.
/// The nodes would otherwise train to the end without any results.
caf::error fail_run(evaluator_pointer self, const std::exception_ptr& thrown) {
  std::string cause = "unknown exception";
  auto code = error_code::fault;
  try {
    std::rethrow_exception(thrown);
  } catch (const std::exception& problem) {
    cause = message_of(problem);
    code = error_code_of(problem);
  } catch (...) {}
  self->state.parts.scorer.fail(code, "the evaluator failed: " + cause);
  return make_error(code, cause);
}

} // namespace

evaluator_actor::behavior_type evaluator(evaluator_pointer self,
                                         evaluator_config config) {
  self->state.start(std::move(config));
  self->set_exception_handler(
    [self](caf::scheduled_actor*, std::exception_ptr& thrown) {
      return fail_run(self, thrown);
    });
  return {
    [self](const evaluation_report& message) { receive_report(self, message); },
    [self](const node_report& message) { receive_report(self, message); },
    [self](const snapshot_marker& message) {
      self->state.gate.mark(message);
      open_if_complete(self->state);
    },
    [self](const node_offline& message) {
      self->state.take(message);
      // Under elastic membership, a view follows and the node may return.
      if (!self->state.parts.config.is_elastic)
        self->state.gate.leave(message.stamp.source);
      open_if_complete(self->state);
    },
    [self](const node_view& message) {
      self->state.gate.change_view(message.live_nodes);
    },
    [self](const node_online& message) {
      self->state.cuts().set_online(message.stamp.source, message.position);
    },
    // Answers whether early stopping has ended the run.
    [self](caf::get_atom) {
      return self->state.parts.stopping.stopped_at().has_value();
    },
    [self](caf::flush_atom) -> caf::ok_atom {
      self->state.gate.open();
      self->state.flush();
      return caf::ok_atom::value;
    },
  };
}

} // namespace caps
