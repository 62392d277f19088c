#pragma once

#include "messages/base/options.hpp"
#include "runtime/experiments/chaos/invariant_checks.hpp"
#include "runtime/scenario/reader.hpp"

#include <atomic>
#include <filesystem>
#include <functional>
#include <map>
#include <string>
#include <vector>

namespace caps {

/// Configuration of a chaos test (random fault injection).
struct chaos_options {
  std::filesystem::path scenario;
  /// Scenario overrides (key=value).
  std::vector<std::string> settings;
  int64_t runs = 1000;
  /// Runs use consecutive seeds, starting with this one.
  uint64_t first_seed = 1;
  /// 1-based indices of the sampled faults to inject; empty for all.
  std::vector<int64_t> faults;
  /// Number of concurrent runs.
  size_t jobs = 1;
  /// No new run starts once this flag is set.
  const std::atomic<bool>* interrupted = nullptr;
};

/// A run that violated an invariant.
struct chaos_failure {
  uint64_t seed = 0;
  /// One-line description of the violation.
  std::string violation;
  /// The shrunk set of faults that still causes a violation, as 1-based indices
  /// and as TOML inline tables.
  std::vector<int64_t> faults;
  std::vector<std::string> texts;
};

/// The aggregated results of all runs so far.
struct chaos_summary {
  int64_t runs = 0;
  /// Runs that aborted cleanly because nodes were lost.
  int64_t aborted = 0;
  /// The aborted run with the lowest seed, and its error message.
  struct {
    uint64_t seed = 0;
    std::string text;
  } first_aborted;
  /// Changes of membership (views) and handled events, summed over the runs.
  int64_t views = 0;
  int64_t events = 0;
  /// Number of injected faults by kind.
  std::map<std::string, int64_t> faults;
  /// Sorted by seed.
  std::vector<chaos_failure> failures;
};

/// Tests a scenario's protocol and topology under random faults on the virtual
/// clock. The model and data are replaced by a logistic regression with 100
/// parameters. After a fault-free baseline, each seed runs on one and on two
/// compute threads; the results must be identical and satisfy the invariants of
/// `run_with_invariant_checks`. The progress callback is never invoked
/// concurrently.
/// @throws input_error if the scenario is unsuitable or fails without faults
chaos_summary
chaos(const chaos_options& options, const components& registry,
      const std::function<void(const chaos_summary&)>& on_progress);

} // namespace caps
