// Runs all actors of a recorded run on the virtual clock under a
// `replay_driver`, so that the run can continue past its recording.
// Verification, forks and `resume` use it. Events up to `spec_.compare_until`
// must match the recording; a mismatch is a "divergence". Those up to
// `spec_.order_until` are delivered in the recorded order, not by the clock.

#include "runtime/recording/replay/resimulation.hpp"

#include "messages/base/errors.hpp"
#include "runtime/engine/planning/intervals.hpp"
#include "runtime/os/interrupt.hpp"
#include "runtime/recording/replay/recorded_plan.hpp"

#include <fmt/format.h>

#include <utility>

namespace caps {

resimulation::resimulation(recording_file& file, const run_plan& plan,
                           run_settings settings, replay_spec spec)
  : file_(file), plan_(plan), settings_(std::move(settings)),
    spec_(std::move(spec)),
    matched_(settings_.from != nullptr ? settings_.from->position : 0),
    rows_(file, matched_ + 1) {}

run_end resimulation::run(const run_services& services) {
  is_done_ = [this](const event_end&) { return divergence_.has_value(); };
  run_end result;
  try {
    result = execute(plan_, services);
  } catch (const input_error& e) {
    if (settings_.from == nullptr)
      throw;
    throw input_error(
      fmt::format("{}: {}; use --from-start to ignore run snapshots",
                  file_.path().string(), e.what()));
  }
  if (!divergence_)
    return result;
  throw divergence_error(file_.path(), *divergence_);
}

void resimulation::run_until(stop_condition is_done) {
  is_done_ = std::move(is_done);
  // Evaluation does not affect the events, so skip it. Then [stopping] must not
  // decide either, as it would from the few scores that a snapshot holds.
  auto plan = plan_;
  plan.result.validation = plan.result.test = {};
  plan.scenario.stopping = {};
  null_observer no_outputs;
  execute(plan, {no_outputs});
  throw_if_interrupted(settings_.interrupted);
  // A run that ends by itself before the last event to compare has diverged
  // too.
  event_row missing;
  if (!stop_ && !divergence_ && matched_ < spec_.compare_until
      && rows_.next(missing))
    divergence_
      = divergence{missing, std::nullopt, {"the run ends before this event"}};
}

run_end resimulation::execute(const run_plan& plan,
                              const run_services& services) {
  auto snapshots = intervals_of(plan).snapshots;
  replay_driver driver{plan.changes,
                       {services.events, snapshots,
                        std::bind_front(&resimulation::on_event, this)}};
  if (settings_.from != nullptr)
    driver.seek(settings_.from->position);
  std::optional<replay_prefix> prefix;
  if (spec_.order_until > driver.position())
    prefix.emplace(file_, driver, prefix_inputs(), spec_.order_until);
  auto settings = settings_;
  settings.interrupted = &stop_;
  // The driver takes the place of the event sink and forwards to it.
  return run_virtual(plan, settings, {services.observer},
                     {prefix ? &*prefix : nullptr,
                      std::bind_front(&replay_driver::attach, &driver)});
}

rerun_inputs resimulation::prefix_inputs() const {
  auto inputs = load_rerun_inputs(file_, plan_);
  // Without delivery counts, messages that the recording never delivers stay in
  // flight, so that a fork still receives them.
  if (spec_.keep_undelivered && !has_lossy_links(plan_))
    inputs.counts.reset();
  return inputs;
}

void resimulation::compare(const event_end& event) {
  event_row recorded;
  if (divergence_ || event.ticket.sequence > spec_.compare_until
      || !rows_.next(recorded))
    return;
  divergence_ = compare_event(recorded, event);
  if (!divergence_)
    matched_ = event.ticket.sequence;
}

void resimulation::on_event(const event_end& event) {
  if (settings_.interrupted != nullptr && *settings_.interrupted)
    stop_ = true;
  if (stop_)
    return; // the events of the shutdown are not in the recording
  compare(event);
  stop_ = is_done_(event);
}

} // namespace caps
