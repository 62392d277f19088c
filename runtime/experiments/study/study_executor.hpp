#pragma once

#include "runtime/experiments/study/run_study.hpp"
#include "runtime/experiments/study/study_run.hpp"
#include "runtime/run/external_observer.hpp"
#include "runtime/run/run_options.hpp"

#include <atomic>
#include <cstddef>
#include <memory>

namespace caps {

/// Executes the individual runs of a study, with early stopping. Different runs
/// may be executed concurrently.
class study_executor {
public:
  /// All arguments must outlive this object.
  study_executor(const study& of, const study_options& options,
                 const components& known);

  /// Returns the options of a run.
  run_options settings_of(const study_run& run) const;

  /// Adds a run to its comparison group and applies the median stopping rule to
  /// the results known so far.
  /// @param wanted whether the run is selected for execution
  void compare(study_run& run, trials& others, bool wanted);

  /// Starts or resumes a run.
  /// @param until target position; 0 trains to completion
  void make(study_run& run, int64_t until);

private:
  template <class Judge>
  bool apply_median_rule(study_run& run, Judge is_behind);
  void execute_trial(study_run& run, int64_t until);
  exit_code run_or_resume(study_run& run, int64_t until);
  std::unique_ptr<external_observer> watch(study_run& run, int64_t until);

  const study& study_;
  const study_options& options_;
  const components& known_;
  const std::atomic<bool>& interrupted_;
};

} // namespace caps
