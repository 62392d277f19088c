#pragma once

#include "messages/base/errors.hpp"
#include "runtime/run/run_options.hpp"
#include "runtime/scenario/plugin/components.hpp"

namespace caps {

/// Implements `caps_runtime check`. Plans a run without starting it, and prints
/// its resolved settings and estimated cost. Throws the errors that
/// `run_scenario` would. If `registry.policy` refuses the scenario's Python
/// code or plugins, validates what it can without running them, and prints what
/// it skipped.
exit_code validate_scenario(const run_options& options,
                            const components& registry);

} // namespace caps
