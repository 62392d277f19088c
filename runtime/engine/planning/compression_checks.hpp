#pragma once

#include "runtime/engine/planning/plan.hpp"

namespace caps {

/// Derives `exchange_plan::may_defer_small_updates`. It is false if the outer
/// optimizer may magnify a pseudo-gradient, as Adam does, and if clients are
/// sampled, because a client may never have a later round.
bool may_defer_small_updates(const run_plan& plan);

/// Warns if `protocol.compressor` is known to lose accuracy with the protocol
/// or the optimizer, and names a setting that does not. The conditions come
/// from the runs of test_compressor_defaults.py.
void warn_of_risky_compression(run_plan& plan, const source_map& locations);

} // namespace caps
