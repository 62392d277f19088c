#pragma once

#include "runtime/engine/planning/plan.hpp"
#include "runtime/recording/debugger/diagnosis/run_forks.hpp"

#include <functional>

// The diagnosis tests a suspected cause by repeating the run without it. These
// functions make such changes to a copy of the run's plan.

namespace caps {

/// A suspected setting, with the function that removes it from a plan.
struct removable_setting : suspect_setting {
  /// Throws `input_error` if the other settings depend on this one.
  std::function<void(run_plan&)> remove;
};

/// Returns the settings that could have caused a failure: the compressor,
/// protocol and optimizer options that differ from their defaults, settings
/// that make the nodes differ, and injected faults.
///
/// If the run is itself a fork with changed settings, returns only that change,
/// because applying it would overwrite any other edit.
///
/// To remove several settings, keep the returned order. The first ones rebuild
/// the plan, which would undo the later ones.
std::vector<removable_setting> removable_settings(const run_plan& plan);

/// Returns the default learning rate of the run's optimizer.
double default_learning_rate(const run_plan& plan);

/// Multiplies the scheduled learning rate by `factor`, and caps it at `limit`.
void change_learning_rate(run_plan& plan, double factor, double limit);

/// Puts other samples in the place of `dropped`, so that the rest of each batch
/// stays the same. This has no effect on a stream or a task's own sampler.
void replace_samples(run_plan& plan, const std::set<int64_t>& dropped);

} // namespace caps
