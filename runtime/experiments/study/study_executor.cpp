#include "runtime/experiments/study/study_executor.hpp"

#include "messages/base/csv_text.hpp"
#include "messages/base/options.hpp"
#include "models/tensor/threads.hpp"
#include "runtime/experiments/study/trial_metric_observer.hpp"
#include "runtime/os/interrupt.hpp"
#include "runtime/reporting/outputs/csv_file.hpp"
#include "runtime/reporting/outputs/output_directory.hpp"
#include "runtime/run/resume_run.hpp"
#include "runtime/run/run_scenario.hpp"
#include "runtime/scenario/access_policy.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <thread>
#include <utility>

namespace caps {

namespace {

/// Whether the median stopping rule applies at this position.
bool is_compared(const study_run& run, int64_t position) {
  return position >= run.first_compared && position < run.length;
}

/// Whether a run has reached its target position or is stopped by the median
/// rule.
bool should_stop_trial(study_run& run, int64_t until, int64_t position,
                       double value, const metric_objective& objective) {
  if (run.others == nullptr)
    return until > 0 && position >= until && position < run.length;
  run.others->report(run.number, position, objective.score(value));
  if (!is_compared(run, position)
      || !run.others->wait_should_stop(run.number, position))
    return false;
  run.stopped = study_stop{position, value, run.unit};
  return true;
}

} // namespace

study_executor::study_executor(const study& of, const study_options& options,
                               const components& known)
  : study_(of), options_(options), known_(known),
    interrupted_(watch_interrupts()) {}

run_options study_executor::settings_of(const study_run& run) const {
  run_options result;
  result.scenario = run.cell->scenario;
  result.settings = run.cell->settings;
  if (result.scenario.empty()) {
    result.scenario = study_.base;
    result.settings.push_back(
      fmt::format("name=\"{} {}\"", study_.name, run.cell->name));
  }
  if (run.table->folds > 0) {
    result.settings.push_back(fmt::format("data.folds={}", run.table->folds));
    result.settings.push_back(fmt::format("data.fold={}", run.fold));
  }
  for (const auto& x : options_.settings)
    result.settings.push_back(x);
  result.seed = run.seed;
  result.out = run.out;
  result.force = true;
  result.quiet = true;
  result.threads = options_.threads;
  if (result.threads == 0)
    result.threads = std::max<size_t>(
      1, available_cores() / std::max<size_t>(1, options_.jobs));
  return result;
}

void study_executor::compare(study_run& run, trials& others, bool wanted) {
  run.others = &others;
  run.number = others.add();
  run.median_rule_applied = apply_median_rule(run, [&](int64_t position) {
    return others.should_stop(run.number, position);
  });
  if (!wanted)
    others.end(run.number);
}

/// Applies the median stopping rule to a run's known values and returns whether
/// the run is over. `is_behind` returns `nullopt` if it cannot decide yet.
template <class Judge>
bool study_executor::apply_median_rule(study_run& run, Judge is_behind) {
  auto& others = *run.others;
  others.start(run.number);
  for (const auto& [position, value] : run.values) {
    others.report(run.number, position, study_.objective.score(value));
    if (!is_compared(run, position))
      continue;
    auto behind = is_behind(position);
    if (!behind)
      return false;
    if (*behind) {
      run.stopped = study_stop{position, value, run.unit};
      break;
    }
  }
  auto is_over = run.stopped || run.outcome;
  if (is_over)
    others.end(run.number);
  return is_over;
}

void study_executor::make(study_run& run, int64_t until) {
  auto leave = [&] {
    if (run.others != nullptr)
      run.others->end(run.number);
  };
  try {
    execute_trial(run, until);
  } catch (...) {
    leave(); // unblock trials that wait for this one
    throw;
  }
  leave();
}

void study_executor::execute_trial(study_run& run, int64_t until) {
  if (run.others != nullptr) {
    run.median_rule_applied = apply_median_rule(run, [&](int64_t position) {
      return std::optional{run.others->wait_should_stop(run.number, position)};
    });
    if (interrupted_ || run.median_rule_applied)
      return;
    run.median_rule_applied = true;
  }
  study_outcome result;
  try {
    result.code = run_or_resume(run, until);
    if (result.code == exit_code::interrupted) {
      run.begun = run.has_events;
      return;
    }
    // A run that failed to start leaves an earlier summary in place.
    if (auto x = read_outcome(study_, run.out); x && x->code == result.code)
      result = *x;
  } catch (const input_error& e) {
    result.code = e.code();
    result.failure = e.what();
  }
  run.outcome = result;
}

exit_code study_executor::run_or_resume(study_run& run, int64_t until) {
  if (run.begun) {
    try {
      auto extra_observer = watch(run, until);
      resume_options options;
      options.threads = settings_of(run).threads;
      options.quiet = true;
      options.extra_observer = extra_observer.get();
      options.recording = run.out;
      // The directory may be somebody else's; only the study's code is trusted.
      auto known = known_;
      known.policy = trust_code_in(run.scenario);
      return resume_run(options, known);
    } catch (const error& e) {
      if (e.code() == exit_code::interrupted)
        return e.code();
      // The partial run is unusable: start over.
    }
  }
  auto extra_observer = watch(run, until);
  auto options = settings_of(run);
  options.extra_observer = extra_observer.get();
  return run_scenario(options, known_);
}

/// Returns an observer that logs a trial's metric after each evaluation and
/// stops the trial when the search requires it. Returns null for runs outside a
/// search.
std::unique_ptr<external_observer> study_executor::watch(study_run& run,
                                                         int64_t until) {
  if (!run.table->is_search || !trial_metric_observer::knows(study_.metric))
    return nullptr;
  ensure_directory(run.out);
  auto file = std::make_shared<csv_file>(
    run.out / values_name,
    position_key(run.unit) + std::string{","} + csv_text(study_.metric));
  run.values.clear();
  if (run.others != nullptr)
    run.others->start(run.number);
  auto result = std::make_unique<external_observer>();
  auto on_value
    = [this, &run, until, file, &cancel_requested = result->cancel_requested](
        int64_t position, double value) {
        if (cancel_requested || interrupted_)
          return; // ignore the evaluation triggered by stopping
        file->append(fmt::format("{},{}\n", position, to_text(value)));
        run.values[position] = value;
        cancel_requested
          = should_stop_trial(run, until, position, value, study_.objective);
      };
  result->observer = std::make_shared<trial_metric_observer>(
    study_.metric, run.measured, on_value, run.selection);
  return result;
}

} // namespace caps
