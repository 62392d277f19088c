#pragma once

#include "actors/node/messaging/node_messenger.hpp"
#include "actors/node/model/model_selector.hpp"
#include "actors/node/model/training_state.hpp"
#include "actors/node/node_config.hpp"
#include "actors/node/node_status.hpp"
#include "actors/node/reports/evaluation_gate.hpp"
#include "actors/node/reports/event_tracer.hpp"
#include "actors/node/running_protocol.hpp"
#include "actors/node/step/batch_metrics.hpp"
#include "actors/node/work_tracker.hpp"

#include <caf/actor.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace caps {

/// Sends a node's results and status to the evaluator and the coordinator, and
/// adds its weights to the recording. The node's `release_policy` filters all
/// of them. Call these functions during an event of the node.
///
/// Each report has a position: the number of the epoch, step, round or time
/// interval that it ends. The evaluator combines the reports of one position
/// into a cut.
class node_reporter {
public:
  /// The reason for a report.
  enum class trigger : uint8_t {
    /// The initial model, before the protocol has started.
    start,
    /// The node has completed an epoch, step or round.
    periodic,
    /// An evaluation scheduled by time. Like `stop`, it may come in the middle
    /// of a step.
    interval,
    /// The node has finished by itself. This is its final report.
    end_of_training,
    /// The run was stopped from outside the node. This is its final report.
    stop,
    /// A final report without a model.
    crash,
  };

  /// The referenced objects must outlive this one.
  node_reporter(const node_environment& environment, const node_config& config,
                const release_policy& disclosures,
                const training_state& training, event_tracer& events,
                node_status& status, node_messenger& messenger,
                running_protocol& running);

  /// Sets the recipients.
  void open(const peer_table& peers);

  /// Releases the recipients' handles to break reference cycles.
  void close();

  /// Treats all completed positions as reported; call after a restart.
  void skip_completed_positions() { reported_ = completed_position(); }

  void visit_state(state_visitor& visitor);

  model_selector& models() noexcept { return models_; }

  /// Returns the released part of the stamp for the node's next report.
  message_stamp next_stamp();

  /// Sends a snapshot marker to both recipients.
  void send_marker(const snapshot_marker& marker);

  /// Returns a final report with only the model that the node would report if
  /// it were stopped now; it has none unless the node is training. This changes
  /// no state, and may be called between events.
  evaluation_report current_model();

  // -- to the evaluator -------------------------------------------------------

  /// Sends the model, training metrics and traffic counters. Resets `batches`.
  /// @param privacy null without differential privacy
  void send_results(trigger when, batch_metrics& batches,
                    privacy_budget* privacy);

  /// Whether a client's round needs a report. A client may train twice in one
  /// round, and the final report covers the run's last round.
  bool is_round_unreported() const {
    auto position = training_.position();
    return !environment_.times.has_interval() && position > reported_
           && position < environment_.length();
  }

  /// Whether the node should report for the time interval at `position`. It
  /// does not if it already has, if the evaluator is behind, or if it is a
  /// client with nothing to report.
  bool joins_cut(int64_t position) const;

  /// The last position that the node has passed.
  int64_t completed_position() const;

  bool has_reported_spent_budget() const noexcept {
    return has_reported_spent_budget_;
  }

  /// Makes `position` that of the next report.
  void skip_cuts_before(int64_t position) { reported_ = position - 1; }

  /// The gate suspends training while the evaluator is behind.
  evaluation_gate& gate() noexcept { return gate_; }

  /// Sends the parameters every `training_config::report_every` communication
  /// rounds, only for the consensus distance in rounds.csv.
  void send_round_if_due();

  void send_offline();
  void send_online();

  // -- to the coordinator -----------------------------------------------------

  /// Answers a `model_request`.
  void send_model(bool is_last);

  /// Sends metrics, if there are any, for the last reported position.
  void send_metrics(std::vector<metric_value> values);

  /// Whether the last update is followed by a periodic progress message.
  bool is_progress_due() const;

  /// Adds steps that the node has taken to its next progress message.
  void count_steps(int64_t steps);

  void send_progress();

  work_tracker& work() noexcept { return work_; }

  /// Sends the work since the last call, if there is any, for the last reported
  /// position.
  void send_work();

  /// Sends the node's failure, or `node_finished` if there is none.
  void send_end();

  /// Each adds one line to the run's log and to the recording. See
  /// `node_context` for their uses.
  void note(const std::string& text) { log(event_severity::info, text); }
  void warn(const std::string& text) { log(event_severity::warning, text); }
  void degrade(const std::string& text, node_id absent) {
    log(event_severity::degraded, text, absent);
  }

  /// @param absent see `node_event::absent`
  void log(event_severity severity, const std::string& text,
           node_id absent = no_node);

  // -- to the recording -------------------------------------------------------

  /// Records the parameters and buffers after the current event.
  void record_weights(snapshot_reason reason, int64_t round = 0);

  /// Calls `record_weights` at the recording's snapshot frequency.
  void record_weights_if_due();

  /// Whether the node will report or save its model when it counts `step`.
  bool needs_model_after(int64_t step) const;

private:
  int64_t next_position(trigger when) const;
  /// Increases whenever a client trains or sends.
  int64_t activity() const;
  bool is_round_due(int64_t step) const;
  bool are_weights_due(int64_t step) const;
  bool reports_model() const;
  bool reports_own_model() const;
  bool is_byzantine() const;
  /// Changes whenever the model does.
  std::pair<int64_t, uint64_t> model_version() const {
    return {training_.step(), training_.weights_version()};
  }
  /// Returns the model to evaluate and save.
  reported_model select_model(trigger when);
  void add_privacy_steps(evaluation_report& report, privacy_budget& privacy);
  /// Sets the weights and buffers of a report, if the node has any to report.
  void add_model(trigger when, evaluation_report& report);
  /// Precedes a released `report` by time; see `earlier_models`.
  void send_earlier_model(const caf::actor& to,
                          const evaluation_report& report);

  const node_environment& environment_;
  const node_config& config_;
  const release_policy& disclosures_;
  const training_state& training_;
  event_tracer& events_;
  node_status& status_;
  node_messenger& messenger_;
  model_selector models_;
  work_tracker work_;
  caf::actor coordinator_;
  /// The evaluator on the virtual clock, and its queue on the real clock.
  caf::actor evaluator_;
  /// The actor in front of the evaluator, which has final models saved at once.
  caf::actor evaluation_queue_;
  evaluation_gate gate_{environment_};
  /// The last reported position.
  int64_t reported_ = 0;
  int64_t reported_activity_ = 0;
  int64_t unreported_steps_ = 0;
  /// When the node took its last snapshot by time.
  std::chrono::nanoseconds snapshot_time_{0};
  /// The traffic in all progress messages so far. A restored node starts at 0,
  /// as its coordinator does.
  uint64_t reported_bytes_ = 0;
  uint64_t reported_messages_ = 0;
  bool has_reported_spent_budget_ = false;
  /// The version of the model that was sent ahead of a stop.
  std::optional<std::pair<int64_t, uint64_t>> sent_version_;
};

} // namespace caps
