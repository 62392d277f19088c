#pragma once

#include "runtime/engine/execution/run.hpp"
#include "tests/models/support/reference.hpp"

#include <vector>

namespace caps::test {

/// Builds the plan for a golden trajectory from scenario text, then injects the
/// trajectory's losses, initial weights and neighbor order.
run_plan plan_of(const reference& ref, int64_t steps,
                 const std::vector<std::string>& settings = {});

/// Runs `plan` on the virtual clock and returns the parameters as [step][node],
/// starting with step 1. Fails the test if the run fails.
std::vector<std::vector<vector>> trajectory_of(const run_plan& plan,
                                               size_t threads = 1);

} // namespace caps::test
