#pragma once

#include "runtime/engine/execution/run.hpp"

#include <filesystem>
#include <string>

namespace caps {

/// Diagnoses a run that has just ended, from the recording in `out`, for the
/// run's log. It runs after successful runs too, and spends at most 10 s on
/// re-execution. Never throws.
/// @returns newline-terminated lines; empty if there is nothing to report. If a
///   diverged or degraded run cannot be diagnosed, they say why.
std::string final_diagnosis(const run_plan& plan, const run_settings& settings,
                            const std::filesystem::path& out,
                            const run_end& end);

} // namespace caps
