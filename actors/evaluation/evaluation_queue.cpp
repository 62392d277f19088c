// The actor in front of the evaluator. It has final models saved at once, and
// on the real clock limits the number of unscored models.

#include "actors/evaluation/evaluation_queue.hpp"

#include "actors/clock/virtual_scheduler.hpp"
#include "messages/membership.hpp"

#include <caf/actor_clock.hpp>
#include <caf/send.hpp>

#include <utility>

namespace caps {

namespace {

/// Reports for `evaluation.rounds` that may be queued, per node. They are
/// handled quickly, but each holds a model.
constexpr int64_t queued_rounds_max = 8;

} // namespace

evaluation_queue::evaluation_queue(
  caf::actor_config& actor, std::shared_ptr<const training_config> training,
  run_observer* observer, caf::actor evaluator,
  std::shared_ptr<const node_directory> nodes)
  : caf::event_based_actor(actor), training_(std::move(training)),
    observer_(observer), evaluator_(std::move(evaluator)),
    nodes_(std::move(nodes)) {}

void evaluation_queue::on_exit() {
  evaluator_ = nullptr;
  nodes_.reset();
  training_.reset();
}

caf::behavior evaluation_queue::make_behavior() {
  return {
    [this](const evaluation_report& report) { add(report); },
    [this](const node_report& report) { add(report); },
    // The coordinator forwards a node's answer to a `model_request`.
    [this](caf::put_atom, const evaluation_report& report) {
      save(report);
      if (report.final)
        sent_ahead_[report.stamp.source] = report;
    },
    [this](evaluation_due cut) { request_cut(cut); },
    [this](const snapshot_marker& message) {
      caf::anon_send(evaluator_, message);
    },
    [this](const node_view& message) { caf::anon_send(evaluator_, message); },
    [this](const node_offline& message) {
      caf::anon_send(evaluator_, message);
    },
    [this](const node_online& message) { caf::anon_send(evaluator_, message); },
    [this](caf::flush_atom) {
      is_flushed_ = true;
      time_wait(false);
      if (waited_.count() > 0)
        observer_->notify(evaluation_wait{waited_});
      return delegate(evaluator_, caf::flush_atom::value);
    },
  };
}

template <class F>
void evaluation_queue::when_handled(F f) {
  // The evaluator handles messages in order, so its reply to this request means
  // that it has handled all earlier ones.
  request(evaluator_, caf::infinite, caf::get_atom::value)
    .then(
      [this, f](bool has_stopped) {
        has_stopped_early_ = has_stopped;
        f();
      },
      // A failed evaluator has already told the coordinator.
      [f](const caf::error&) { f(); });
}

void evaluation_queue::add(evaluation_report report) {
  if (is_flushed_)
    return; // from an abandoned node
  if (report.position == earlier_model_position) {
    last_models_.add(report, *training_);
    return caf::anon_send(evaluator_, std::move(report));
  }
  if (report.final) {
    save(report);
    auto ahead = sent_ahead_.extract(report.stamp.source);
    if (ahead && !report.has_model() && !report.crashed) {
      report.weights = ahead.mapped().weights;
      report.buffers = ahead.mapped().buffers;
    }
  }
  caf::anon_send(evaluator_, report);
  // This node has reported early because its privacy budget is spent. Ask the
  // others to report too, so that the cut completes and ends the run.
  if (report.is_budget_spent && !report.final && training_->times.has_interval()
      && !std::exchange(is_budget_spent_, true))
    nodes_->send_to_all(evaluation_due{report.position});
  if (!report.needs_confirmation()
      || virtual_scheduler::of(system()) != nullptr)
    return;
  // Count the model as unscored until the evaluator has handled it.
  auto source = report.stamp.source;
  if (++unscored_[source] == unscored_reports_max)
    ++nodes_at_limit_;
  update_status();
  when_handled([this, source] {
    if (unscored_[source]-- == unscored_reports_max)
      --nodes_at_limit_;
    update_status();
    caf::anon_send(nodes_->find(source),
                   evaluator_status{/*confirms_report=*/true, must_wait_});
  });
}

void evaluation_queue::add(const node_report& report) {
  caf::anon_send(evaluator_, report);
  ++queued_rounds_;
  update_status();
  when_handled([this] {
    --queued_rounds_;
    update_status();
  });
}

void evaluation_queue::update_status() {
  auto is_full = (nodes_at_limit_ > 0 && !training_->times.has_interval())
                 || queued_rounds_ >= queued_rounds_max * training_->nodes;
  time_wait(is_full);
  // Steps after an early stop would only spend time and privacy budget.
  auto next = is_full || has_stopped_early_;
  if (std::exchange(must_wait_, next) != next)
    nodes_->send_to_all(evaluator_status{/*confirms_report=*/false, next});
}

void evaluation_queue::time_wait(bool is_waiting) {
  auto now = clock().now();
  waited_ += now - waiting_since_.value_or(now);
  waiting_since_ = is_waiting ? std::optional{now} : std::nullopt;
}

void evaluation_queue::request_cut(evaluation_due cut) {
  if (nodes_at_limit_ == 0) {
    nodes_->send_to_all(cut);
    return;
  }
  if (!std::exchange(has_warned_, true))
    observer_->notify(node_event{
      {},
      (cut.position * training_->times.interval).count(),
      "some evaluations were skipped, because they take longer than "
      "evaluation.every; increase it, or lower evaluation.test_samples",
      event_severity::warning});
}

void evaluation_queue::save(const evaluation_report& report) {
  auto& assembler = report.final ? last_models_ : interim_models_;
  for (auto& model : assembler.add(report, *training_))
    if (report.final)
      observer_->notify(last_model{std::move(model)});
    else
      observer_->notify(interim_model{std::move(model)});
}

} // namespace caps
