#pragma once

#include "messages/base/errors.hpp"
#include "runtime/run/run_options.hpp"
#include "runtime/scenario/plugin/components.hpp"

namespace caps {

/// Plans a run without starting it, and prints its resolved settings and
/// estimated cost. Throws the errors that `run_scenario` would. If
/// `registry.policy` refuses code, validates what it can without, and prints
/// what it skipped.
exit_code validate_scenario(const run_options& options,
                            const components& registry);

} // namespace caps
