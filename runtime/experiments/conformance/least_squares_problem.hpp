// A least-squares problem with a known solution, against which the conformance
// suite tests a protocol.

#pragma once

#include "runtime/engine/planning/plan.hpp"

namespace caps {

/// The base scenario of the conformance suite. The nodes' local minimizers
/// differ, so convergence requires communication. Every protocol accepts its
/// topology.
inline constexpr auto least_squares_scenario = R"(seed = 3
[nodes]
count = 4
[topology]
kind = "ring"
lazy = true
[communication]
timeout = "1s"
[data]
name = "least_squares"
rows = 40
groups = 4
features = 8
spread = 0.2
[partition]
kind = "contiguous"
[model]
name = "least_squares"
intercept = false
dtype = "float64"
[training]
epochs = 6
batch_size = 4
[optimizer]
name = "sgd"
lr = 0.002
[compute]
step_time = "10ms"
)";

/// Returns the exact minimizer of the sum of all nodes' losses, in float64.
at::Tensor minimizer(const run_plan& plan);

} // namespace caps
