#pragma once

#include "runtime/engine/plan.hpp"

#include <filesystem>
#include <string>
#include <vector>

namespace caps {

/// Concatenates the deterministic outputs in a run directory (weights and CSV
/// files, without wall-clock times) for comparison.
std::string fingerprint(const std::filesystem::path& folder);

/// Loads the final parameters, each of shape [P] and float64, of all nodes that
/// saved them.
std::vector<at::Tensor> last_weights(const run_plan& plan,
                                     const std::filesystem::path& folder);

} // namespace caps
