#pragma once

#include "messages/base/errors.hpp"
#include "runtime/os/common_options.hpp"
#include "runtime/scenario/plugin/components.hpp"

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

namespace caps {

/// The options of `caps_runtime chaos`, which tests a protocol under random
/// faults.
struct chaos_options : common_options {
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
};

/// Tests a scenario's protocol and topology under random faults on the virtual
/// clock. The model and data are replaced by a logistic regression with 100
/// parameters. After a fault-free baseline, each seed runs on one and on two
/// compute threads; the results must be identical and satisfy the invariants of
/// `run_with_invariant_checks`. Prints each violation with a command that
/// reproduces it. An interrupt lets no new run start.
/// @returns `exit_code::failure` if an invariant was violated
/// @throws input_error if the scenario is unsuitable or fails without faults
exit_code run_chaos(const chaos_options& options, const components& registry);

} // namespace caps
