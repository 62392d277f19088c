#pragma once

#include "runtime/experiments/study/study.hpp"
#include "runtime/scenario/plugin/components.hpp"

#include <optional>
#include <string>
#include <vector>

namespace caps {

/// Implements `objective_lookup` with the first valid scenario of a study.
/// Loads its data and model only if neither `metric` nor the scenario names a
/// metric.
/// @param overrides applied to every cell (key=value)
metric_objective find_study_objective(const study& of,
                                      const std::optional<std::string>& metric,
                                      const std::vector<std::string>& overrides,
                                      const components& known);

} // namespace caps
