#pragma once

#include "runtime/engine/planning/plan.hpp"

namespace caps {

/// Warns if `protocol.compressor` is known to lose accuracy with the protocol
/// or the optimizer, and names a setting that does not. The conditions come
/// from the runs of test_compressor_defaults.py.
void warn_of_risky_compression(run_plan& plan, const source_map& locations);

} // namespace caps
