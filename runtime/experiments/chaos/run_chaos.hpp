#pragma once

#include "messages/base/errors.hpp"
#include "runtime/experiments/chaos/chaos.hpp"
#include "runtime/os/common_options.hpp"
#include "runtime/scenario/plugin/components.hpp"

namespace caps {

/// The options of `caps_runtime chaos`, which tests a protocol under random
/// faults.
struct chaos_test_options : common_options, chaos_options {};

/// Runs `chaos` until it completes or is interrupted, and prints each invariant
/// violation with a command that reproduces it.
/// @returns `exit_code::failure` if an invariant was violated
exit_code run_chaos(const chaos_test_options& options,
                    const components& registry);

} // namespace caps
