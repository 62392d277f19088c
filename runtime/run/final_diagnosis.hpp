#pragma once

#include "runtime/engine/execution/run.hpp"

#include <filesystem>
#include <string>

namespace caps {

/// Diagnoses a run that has just ended, spending at most a few seconds on
/// re-execution. Never throws.
/// @returns newline-terminated lines; empty if the run was healthy
std::string final_diagnosis(const run_plan& plan, const run_settings& settings,
                            const std::filesystem::path& out,
                            const run_end& end);

} // namespace caps
