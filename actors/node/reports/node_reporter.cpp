// Sends a node's results and status to the evaluator and the coordinator, and
// adds its weights to the recording. `disclosures_.release` removes from each
// what [privacy] withholds.
//
// A node that `idles` is a federated client. `gate_` counts the reports that
// the evaluator has yet to confirm.
//
// `evaluation_queue_` is an actor in front of the evaluator. It has final
// models saved at once, even while the evaluator is busy, and forwards all
// messages to it.

#include "actors/node/reports/node_reporter.hpp"

#include "actors/node/payload_tensor.hpp"
#include "actors/node/privacy_budget.hpp"
#include "messages/base/errors.hpp"
#include "messages/membership.hpp"
#include "models/tensor/state_values.hpp"

#include <ATen/ops/cat.h>

#include <caf/send.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <limits>
#include <utility>

namespace caps {

namespace {

tensor_payload all_buffers_of(const reported_model& model) {
  return to_payload(model.local.numel() > 0
                      ? at::cat({model.buffers, model.local})
                      : model.buffers);
}

} // namespace

node_reporter::node_reporter(const node_environment& environment,
                             const node_config& config,
                             const release_policy& disclosures,
                             const training_state& training,
                             event_tracer& events, node_status& status,
                             node_messenger& messenger,
                             running_protocol& running)
  : environment_(environment), config_(config), disclosures_(disclosures),
    training_(training), events_(events), status_(status),
    messenger_(messenger), models_(environment, config, training, running) {}

void node_reporter::open(const peer_table& peers) {
  coordinator_ = peers.coordinator;
  evaluator_ = peers.evaluator;
  evaluation_queue_ = peers.evaluation_queue;
}

void node_reporter::close() {
  coordinator_ = nullptr;
  evaluator_ = nullptr;
  evaluation_queue_ = nullptr;
}

void node_reporter::visit_state(state_visitor& visitor) {
  visit_value(visitor, "reported", reported_);
  visit_value(visitor, "unreported_steps", unreported_steps_);
  visit_value(visitor, "snapshot_time", snapshot_time_);
  work_.visit_state(visitor, messenger_.system());
  if (environment_.times.has_interval()) {
    visit_value(visitor, "reported_activity", reported_activity_);
    visit_value(visitor, "reported_spent_budget", has_reported_spent_budget_);
  }
}

void node_reporter::send_marker(const snapshot_marker& marker) {
  // The evaluator comes first, because the coordinator may stop all nodes as
  // soon as it has their markers.
  caf::anon_send(evaluator_, marker);
  caf::anon_send(coordinator_, marker);
}

evaluation_report node_reporter::current_model() {
  evaluation_report report;
  // A new stamp would advance the sequence numbers of the node's messages.
  report.stamp = {config_.id, training_.step(), 0, 0};
  report.final = true;
  report.time = messenger_.now().count();
  if (status_.is_training())
    add_model(trigger::interval, report);
  return disclosures_.release(std::move(report));
}

void node_reporter::send_model(bool is_last) {
  auto report = current_model();
  report.final = is_last;
  if (is_last && report.has_model()) {
    sent_version_ = model_version();
    send_earlier_model(evaluation_queue_, report);
  }
  caf::anon_send(coordinator_, std::move(report));
}

message_stamp node_reporter::next_stamp() {
  return disclosures_.release(messenger_.next_stamp());
}

bool node_reporter::is_byzantine() const {
  return config_.attack_at(messenger_.now()).has_value();
}

/// The model of a Byzantine node is not a result of the run. Nor is a reset
/// model, which is partly untrained after a restart or join.
bool node_reporter::reports_model() const {
  return config_.duties.reports_model && !is_byzantine()
         && !training_.is_reset();
}

/// Whether this is a worker or client whose trained model is a result.
bool node_reporter::reports_own_model() const {
  // A client may have taken all its steps in rounds that it has lost by going
  // offline. Only a restart makes it forget the rounds that it has completed.
  auto do_steps_count = !environment_.availability || config_.is_restarted;
  auto has_trained
    = training_.units_begun() > 0 || (do_steps_count && training_.step() > 0);
  return config_.duties.reports_own_model && has_trained && !is_byzantine()
         && !training_.is_reset();
}

void node_reporter::add_model(trigger when, evaluation_report& report) {
  // A worker or client may report only its private tensors, which it never
  // shares. In final and timed reports, the evaluator combines those with the
  // servers' parameters.
  auto uses_server_model = report.final || when == trigger::interval;
  auto is_due = uses_server_model || config_.duties.reports_every_round
                || training_.is_evaluation_due(training_.step());
  if (!reports_model() && !(reports_own_model() && is_due))
    return;
  auto model = select_model(when);
  if (training_.is_reset()) // the weights were lost with an executor's GPU
    return;
  if (model.step < 0) // the model is untrained
    return;
  if (model.weights.defined()) {
    report.weights = to_payload(model.weights);
    report.stamp.version = static_cast<uint64_t>(model.step);
  }
  if (!reports_model() && report.weights.empty()) {
    auto steps = training_.idles() ? model.step : training_.step();
    if (environment_.layout().private_numel() == 0 || steps == 0)
      return;
    // A client that was sent no model has only the initial parameters.
    const auto& own = training_.vectors().weights();
    auto lacks_model
      = training_.idles() && own.version() == 0 && own.read().numel() > 0;
    if (!uses_server_model && !lacks_model)
      report.weights = to_payload(own.read());
  }
  report.buffers = all_buffers_of(model);
}

void node_reporter::send_earlier_model(const caf::actor& to,
                                       const evaluation_report& report) {
  auto model = report.weights.empty() ? std::nullopt : models_.earlier_model();
  if (!model)
    return;
  evaluation_report earlier;
  earlier.stamp = {config_.id, model->step, 0, 0};
  earlier.stamp.version = static_cast<uint64_t>(model->step);
  earlier.weights = to_payload(model->weights);
  earlier.buffers = all_buffers_of(*model);
  earlier = disclosures_.release(std::move(earlier));
  earlier.position = earlier_model_position;
  if (earlier.has_model())
    caf::anon_send(to, std::move(earlier));
}

reported_model node_reporter::select_model(trigger when) {
  // Before it starts, a protocol has no model of its own to report.
  if (when == trigger::start)
    return models_.own_model();
  try {
    auto model
      = models_.select(environment_.times.is_enabled()
                       && (when == trigger::interval || when == trigger::stop));
    if (when == trigger::stop && models_.omits_undeclared_round(model))
      warn("a peer's result omits most of its steps, because an unfinished "
           "call of train counts as an unfinished round; declare its length "
           "as steps_per_round, or asynchronous = True if there are no rounds "
           "(C++: local_steps, has_asynchronous_peers)");
    return model;
  } catch (const std::exception& problem) {
    status_.fail_in_report(
      fmt::format("node {}: {}", config_.id, message_of(problem)));
  }
  return models_.own_model();
}

void node_reporter::add_privacy_steps(evaluation_report& report,
                                      privacy_budget& privacy) {
  try {
    report.privacy_events = privacy.events();
    report.is_budget_spent = privacy.is_spent();
  } catch (const std::exception& problem) {
    status_.fail_in_report(
      fmt::format("node {}: {}", config_.id, message_of(problem)));
  }
}

int64_t node_reporter::completed_position() const {
  const auto& times = environment_.times;
  // An evaluation runs after all other events with the same time. An interval
  // that ends exactly now therefore counts only once it has been reported.
  return times.has_interval()
           ? std::max(reported_, times.intervals_begun(messenger_.now()) - 1)
           : training_.position();
}

int64_t node_reporter::next_position(trigger when) const {
  if (when == trigger::start)
    return reported_;
  if (when == trigger::interval)
    return reported_ + 1;
  if (environment_.times.has_interval())
    return completed_position() + 1;
  return std::max(training_.units_begun(), reported_ + 1);
}

int64_t node_reporter::activity() const {
  return training_.step() + training_.units_begun()
         + static_cast<int64_t>(messenger_.links().messages_sent());
}

bool node_reporter::joins_cut(int64_t position) const {
  if (position <= reported_ || gate_.is_behind())
    return false;
  return !training_.idles()
         || (disclosures_.allows(disclosure::participation)
             && (config_.duties.reports_own_model
                 || activity() != reported_activity_));
}

void node_reporter::send_results(trigger when, batch_metrics& batches,
                                 privacy_budget* privacy) {
  const auto& links = messenger_.links();
  evaluation_report report;
  report.stamp = next_stamp();
  auto was_idle = training_.units_begun() <= reported_;
  report.position = reported_ = next_position(when);
  reported_activity_ = activity();
  report.crashed = when == trigger::crash;
  auto has_ended = when == trigger::end_of_training || when == trigger::stop;
  report.final = has_ended || report.crashed;
  if (has_ended) // finds out whether the weights have been lost
    training_.stored_weights().read();
  if (has_ended && training_.is_reset() && config_.duties.reports_model) {
    report.crashed = true;
    degrade(fmt::format("node {} has no final model: it was reset, and has "
                        "neither trained nor recovered its state since",
                        config_.id),
            config_.id);
  }
  report.time = messenger_.now().count();
  // Training metrics cover the time since the last report, whereas traffic
  // counters cover the whole run.
  batches.move_to(report, environment_.train_shape());
  if (privacy != nullptr && privacy->config().adds_noise(config_.id))
    add_privacy_steps(report, *privacy);
  if (environment_.is_timing_only) {
    report.train_loss = report.train_accuracy
      = std::numeric_limits<double>::quiet_NaN();
    report.columns.clear();
  }
  report.bytes_sent = links.bytes_sent();
  report.messages_sent = links.messages_sent();
  report.edges = links.records();
  report.learning_rate = config_.duties.applies_optimizer
                           ? training_.last_rate()
                           : std::numeric_limits<double>::quiet_NaN();
  if (!report.crashed)
    add_model(when, report);
  // The final model of an idle client is a result of the whole run.
  if (training_.idles() && was_idle && report.has_model()
      && !environment_.times.is_enabled())
    report.position = environment_.length();
  // On a slow link, there may be no time to send the model twice. The
  // evaluation queue adds it again.
  if (sent_version_ == model_version() && report.final)
    report.weights = report.buffers = {};
  // Filter the finished report, so that no field bypasses the release policy.
  report = disclosures_.release(std::move(report));
  // On the real clock, `evaluator_` is the queue itself, which confirms each
  // scored report. On the virtual clock, only reports that end the run pass
  // through the queue.
  if (evaluator_ == evaluation_queue_ && report.needs_confirmation())
    gate_.count_report();
  has_reported_spent_budget_ = report.is_budget_spent;
  auto ends_run = when == trigger::stop
                  || (when == trigger::interval && report.is_budget_spent);
  const auto& to = ends_run ? evaluation_queue_ : evaluator_;
  if (when == trigger::interval || report.final)
    send_earlier_model(to, report);
  caf::anon_send(to, std::move(report));
}

bool node_reporter::is_round_due(int64_t step) const {
  auto every = environment_.report_every;
  return every > 0 && config_.role == node_role::peer
         && step % (every * environment_.communication.schedule->round()) == 0;
}

void node_reporter::send_round_if_due() {
  if (is_round_due(training_.step()))
    caf::anon_send(
      evaluator_,
      node_report{next_stamp(), messenger_.now().count(),
                  reports_model()
                    ? to_payload(select_model(trigger::periodic).weights)
                    : tensor_payload{}});
}

void node_reporter::send_offline() {
  work_.discard_computations();
  caf::anon_send(evaluator_, node_offline{next_stamp()});
}

void node_reporter::send_online() {
  auto position
    = disclosures_.allows(disclosure::participation) ? completed_position() : 0;
  caf::anon_send(evaluator_, node_online{next_stamp(), position});
}

void node_reporter::send_metrics(std::vector<metric_value> values) {
  values = disclosures_.release(std::move(values));
  if (!values.empty())
    caf::anon_send(coordinator_,
                   node_metrics{next_stamp(), reported_,
                                messenger_.now().count(), std::move(values)});
}

bool node_reporter::is_progress_due() const {
  constexpr int64_t reports_per_span = 100;
  auto step = training_.step();
  // Send about 100 progress messages per run. They consume sequence numbers, so
  // their steps must not depend on `training.steps`, or a recorded run could
  // not be extended. The next power of two then stands in for the run's length.
  auto span
    = environment_.steps > 0 || environment_.times.has_duration()
        ? static_cast<int64_t>(std::bit_ceil(static_cast<uint64_t>(step)))
        : training_.steps_total();
  return step % std::max<int64_t>(1, span / reports_per_span) == 0;
}

void node_reporter::count_steps(int64_t steps) {
  // The steps of a server are versions of its model.
  if (config_.role != node_role::parameter_server
      && disclosures_.allows(disclosure::participation)) {
    unreported_steps_ += steps;
    work_.add_steps(steps);
  }
}

void node_reporter::send_work() {
  if (!work_.has_report())
    return;
  auto report = work_.take_report();
  // A new stamp would advance the sequence numbers of the node's messages.
  report.stamp = {config_.id, training_.step(), 0, 0};
  report.position = reported_;
  caf::anon_send(coordinator_, std::move(report));
}

void node_reporter::send_progress() {
  progress report{next_stamp(), std::exchange(unreported_steps_, 0)};
  if (disclosures_.allows(disclosure::participation)) {
    auto since_last = [](uint64_t total, uint64_t& reported) {
      return total - std::exchange(reported, total);
    };
    const auto& links = messenger_.links();
    report.bytes_sent = since_last(links.bytes_sent(), reported_bytes_);
    report.messages_sent
      = since_last(links.messages_sent(), reported_messages_);
  }
  caf::anon_send(coordinator_, report);
}

void node_reporter::send_end() {
  auto stamp = next_stamp();
  if (auto steps = std::exchange(unreported_steps_, 0); steps > 0)
    caf::anon_send(coordinator_, progress{stamp, steps});
  auto failure = status_.failure();
  if (!failure) {
    caf::anon_send(coordinator_, node_finished{stamp});
    return;
  }
  failure->stamp = stamp;
  caf::anon_send(coordinator_, std::move(*failure));
}

void node_reporter::log(event_severity severity, const std::string& text,
                        node_id absent) {
  auto line = disclosures_.release(config_.id, severity, text);
  if (!line)
    return;
  if (events_.is_traced())
    events_.note(/*failure=*/false, *line);
  caf::anon_send(coordinator_,
                 node_event{next_stamp(), messenger_.now().count(), *line,
                            severity, absent});
}

void node_reporter::record_weights(snapshot_reason reason, int64_t round) {
  if (events_.is_traced() && events_.snapshots() && reports_model())
    events_.attach_snapshot({reason, training_.position(), round, {}, {}},
                            flat_buffer{training_.vectors().all_buffers()});
}

bool node_reporter::are_weights_due(int64_t step) const {
  auto frequency = events_.snapshots().value_or(snapshot_frequency{0});
  // By time, any step may turn out to be the one.
  return frequency.time.count() > 0
         || (frequency.every > 0
             && training_.ends_interval(step, frequency.every));
}

void node_reporter::record_weights_if_due() {
  if (!are_weights_due(training_.step()))
    return;
  auto frequency = *events_.snapshots();
  if (frequency.time.count() == 0)
    return record_weights(snapshot_reason::epoch,
                          training_.position() / frequency.every);
  auto period = messenger_.now() / frequency.time;
  if (period > snapshot_time_ / frequency.time) {
    snapshot_time_ = messenger_.now();
    record_weights(snapshot_reason::epoch, period);
  }
}

bool node_reporter::needs_model_after(int64_t step) const {
  if (training_.idles())
    return false;
  return step >= training_.steps_total() || training_.is_evaluation_due(step)
         || is_round_due(step) || (reports_model() && are_weights_due(step))
         || (environment_.states && training_.ends_epoch(step));
}

} // namespace caps
