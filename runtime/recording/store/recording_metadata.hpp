#pragma once

#include "runtime/engine/planning/plan.hpp"
#include "runtime/recording/store/recording_writer.hpp"

namespace caps {

/// The key that a recording has if its ring is condensed.
inline constexpr auto condensed_ring_key = "condensed_ring";

/// The key that a recording has if every sampled client is in its noised sums.
inline constexpr auto awaits_all_clients_key = "awaits_all_clients";

/// Builds the initial `meta` and `node` rows for a recording of `plan`. They
/// describe the run, so that it can be reported on and re-executed from the
/// recording alone. A run writes them at its start, and a replay builds them
/// again to check that the parameter layout is the same.
recording_metadata recording_metadata_of(const run_plan& plan);

} // namespace caps
