#include "runtime/recording/replay/replay_driver.hpp"

#include "models/base/errors.hpp"
#include "runtime/engine/scenario_change.hpp"
#include "runtime/os/interrupt.hpp"
#include "runtime/recording/replay/recorded_plan.hpp"

#include <fmt/format.h>

#include <utility>

namespace caps {

replay_driver::replay_driver(recording_file& file, run_plan& plan,
                             run_settings settings, replay_spec spec)
  : file_(file), plan_(plan), settings_(std::move(settings)),
    compare_until_(spec.compare_until),
    sequence_(settings_.from != nullptr ? settings_.from->position : 0),
    matched_(sequence_), rows_(file, sequence_ + 1) {
  if (spec.order_until <= sequence_ && spec.extra_events.empty())
    return;
  auto inputs = load_rerun_inputs(file, plan);
  if (spec.keep_undelivered && !is_lossy(plan))
    inputs.counts.reset();
  prefix_.emplace(file, std::move(inputs), sequence_, spec.order_until,
                  std::move(spec.extra_events));
}

run_end replay_driver::run(run_observer& observer) {
  recorder_ = plan_.environment->events;
  is_done_ = [this](const event_end&) { return divergence_.has_value(); };
  run_end result;
  try {
    result = execute(observer);
  } catch (const input_error& e) {
    if (settings_.from == nullptr)
      throw;
    throw input_error(
      fmt::format("{}: {}; use --from-start to ignore run snapshots",
                  file_.path().string(), e.what()));
  }
  if (divergence_)
    throw divergence_error(file_.path(), *divergence_);
  return result;
}

void replay_driver::run_until(stop_condition is_done) {
  is_done_ = std::move(is_done);
  // Evaluation does not affect the events, so skip it.
  plan_.data.test = nullptr;
  plan_.validation.clear();
  null_observer no_outputs;
  execute(no_outputs);
  throw_if_interrupted(settings_.interrupted);
  event_row missing;
  if (!stop_ && !divergence_ && matched_ < compare_until_
      && rows_.next(missing))
    divergence_
      = divergence{missing, std::nullopt, {"the run ends before this event"}};
}

run_end replay_driver::execute(run_observer& observer) {
  auto settings = settings_;
  settings.interrupted = &stop_;
  settings.guide = prefix_ ? &*prefix_ : nullptr;
  plan_.environment->events = this;
  auto result = run_virtual(plan_, settings, observer);
  plan_.environment->events = recorder_;
  return result;
}

void replay_driver::compare(const event_end& x) {
  event_row recorded;
  if (divergence_ || x.ticket.sequence > compare_until_
      || !rows_.next(recorded))
    return;
  auto replayed = row_of(x, recorded.wall);
  if (auto found = differences(recorded, replayed); !found.empty())
    divergence_ = divergence{recorded, replayed, std::move(found)};
  else
    matched_ = x.ticket.sequence;
}

event_ticket replay_driver::begin(const event_begin& x) {
  auto event = prefix_ ? prefix_->begin(x) : x;
  if (recorder_ != nullptr)
    return recorder_->begin(event);
  if (sequence_ == 0 && !prefix_)
    time_origin_ = event.time;
  return {++sequence_, event.time - time_origin_};
}

void replay_driver::end(const event_end& x) {
  if (recorder_ != nullptr)
    recorder_->end(x);
  if (plan_.changes)
    plan_.changes->after(x.ticket.sequence, *plan_.environment);
  if (settings_.interrupted != nullptr && *settings_.interrupted)
    stop_ = true;
  if (stop_)
    return; // the events of the shutdown are not in the recording
  compare(x);
  stop_ = is_done_(x);
}

void replay_driver::note(node_id node, const event_ticket& event, bool failure,
                         const std::string& text) {
  if (recorder_ != nullptr)
    recorder_->note(node, event, failure, text);
}

std::optional<snapshot_frequency> replay_driver::snapshots() const {
  if (recorder_ != nullptr)
    return recorder_->snapshots();
  return snapshot_frequency{plan_.content.recording_snapshots,
                            plan_.content.recording_snapshots_per_epoch};
}

bool replay_driver::wants_run_snapshot() const {
  return recorder_ != nullptr && (!prefix_ || prefix_->finished())
         && recorder_->wants_run_snapshot();
}

void replay_driver::keep(run_snapshot x) {
  recorder_->keep(std::move(x));
}

bool replay_driver::take(node_id to, const observed_message& x,
                         std::chrono::nanoseconds delay) {
  return prefix_ && prefix_->take(to, x, delay);
}

} // namespace caps
