#pragma once

#include "actors/observation/run_observer.hpp"

#include <atomic>
#include <functional>
#include <memory>

namespace caps {

struct run_plan;

/// A caller-supplied observer that can also cancel the run. Must outlive the
/// run.
struct external_observer {
  std::function<std::shared_ptr<run_observer>(const run_plan&)> make_observer;
  /// Set to true to stop the run as if it were interrupted.
  std::atomic<bool> cancel_requested{false};
};

} // namespace caps
