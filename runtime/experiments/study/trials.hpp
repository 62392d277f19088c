#pragma once

#include "runtime/experiments/study/early_stopping.hpp"

#include <atomic>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <optional>

namespace caps {

/// Applies the median stopping rule to the trials of a hyperparameter search.
/// Each trial is compared only with those in earlier rows, so decisions do not
/// depend on concurrency or interruptions. Thread-safe.
class trials {
public:
  /// @param interrupted ends all waits when it becomes true
  explicit trials(const std::atomic<bool>& interrupted)
    : interrupted_(interrupted) {}

  /// Adds a trial and returns its index.
  size_t add();

  /// Clears a trial's values, before it reports from its first position.
  void start(size_t run);

  void report(size_t run, int64_t position, double value);

  /// Marks a trial as finished: it reports no more positions.
  void end(size_t run);

  /// Whether the median rule stops a trial after `position`; `nullopt` if an
  /// earlier trial has not reached that position yet.
  std::optional<bool> should_stop(size_t run, int64_t position) const;

  /// Like `should_stop`, but waits for earlier trials. Returns false if
  /// interrupted.
  bool wait_should_stop(size_t run, int64_t position) const;

private:
  struct trial_progress {
    learning_curve values;
    bool ended = false;
  };

  std::optional<bool> apply_median_rule(size_t run, int64_t position) const;

  const std::atomic<bool>& interrupted_;
  mutable std::mutex mutex_;
  mutable std::condition_variable changed_;
  std::deque<trial_progress> runs_;
};

} // namespace caps
