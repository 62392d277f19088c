#pragma once

#include "actors/observation/run_observer.hpp"

#include <atomic>
#include <functional>
#include <memory>

namespace caps {

struct run_plan;

/// Lets a caller of `run_scenario` or `resume_run`, such as a study, observe
/// the run and cancel it. Must outlive the run.
struct external_observer {
  /// Called once before training; the result receives the run's events.
  std::function<std::shared_ptr<run_observer>(const run_plan&)> make_observer;
  /// Set to true to stop the run as if it were interrupted.
  std::atomic<bool> cancel_requested{false};
};

} // namespace caps
