#pragma once

#include "runtime/engine/execution/run.hpp"
#include "runtime/recording/replay/abnormal_value.hpp"
#include "runtime/reporting/outputs/console.hpp"

#include <filesystem>
#include <optional>
#include <string>

namespace caps {

/// Returns the last lines of a successful run: its result, where its time went,
/// which nodes the others waited for, and the commands that show more. Leaves
/// out what is unknown, such as the use of time in a run without a recording.
/// @param out the run's directory, whose recording is complete
std::string conclusion_text(const console& progress,
                            const std::filesystem::path& out, bool has_report);

/// Returns the first abnormal value of a run that has just diverged or ended
/// degraded; nothing for other runs, or if `recording` shows none. If the
/// re-execution fails or exceeds a minute, the value's details say so.
/// @throws data_error if the recording is corrupt
std::optional<abnormal_value>
first_abnormal_value(const run_plan& plan, const run_settings& settings,
                     const std::filesystem::path& recording,
                     const run_end& end);

} // namespace caps
