#include "runtime/engine/planning/intervals.hpp"

#include "runtime/engine/planning/data_loading.hpp"
#include "runtime/engine/planning/plan.hpp"

#include <algorithm>

namespace caps {

namespace {

/// Returns `steps` if it is set, and otherwise `epochs` in the run's unit.
int64_t in_run_units(const run_plan& plan, int64_t epochs, int64_t steps) {
  if (steps > 0)
    return steps;
  const auto& e = plan.training;
  if (e.unit == progress_unit::step && !has_known_epochs(plan))
    return epochs > 0 ? default_interval_steps : 0;
  auto units_per_epoch = e.steps_per_epoch / e.steps_per_unit();
  return std::min(epochs, count_max / units_per_epoch) * units_per_epoch;
}

snapshot_frequency snapshot_frequency_of(const run_plan& plan) {
  const auto& x = plan.scenario;
  if (x.recording_every_steps > 0)
    return {.every = x.recording_every_steps, .is_required = true};
  // The default of one epoch may be longer than a run that counts steps.
  if (x.recording_snapshots == 1 && x.recording_snapshots_per_epoch == 0) {
    if (x.checkpoint_every_steps > 0)
      return {.every = x.checkpoint_every_steps, .is_required = true};
    if (x.evaluation_every_steps > 0)
      return {.every = x.evaluation_every_steps};
  }
  return {in_run_units(plan, x.recording_snapshots, 0),
          x.recording_snapshots_per_epoch};
}

} // namespace

run_intervals intervals_of(const run_plan& plan) {
  const auto& x = plan.scenario;
  if (plan.training.times.has_interval())
    return {1, x.checkpoint_every, snapshot_frequency_of(plan)};
  return {in_run_units(plan, x.evaluation_every, x.evaluation_every_steps),
          in_run_units(plan, x.checkpoint_every, x.checkpoint_every_steps),
          snapshot_frequency_of(plan)};
}

} // namespace caps
