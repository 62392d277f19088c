#pragma once

#include "runtime/cluster/control/fork_server.hpp"
#include "runtime/cluster/control/launch_spec.hpp"
#include "runtime/cluster/control/standby_post.hpp"
#include "runtime/experiments/runner/reported_run.hpp"

#include <filesystem>
#include <memory>
#include <string>

namespace caps {

/// How a process reports its run, for one that may take its place.
std::string text_of(const report_options& x);

/// Waits at the side of a run's head, and takes its place, with all reports, if
/// it dies.
///
/// @param copies a fork server that holds this plan; may be null
exit_code stand_by_head(run_plan& plan, run_settings settings,
                        const launch_spec& order, standby_post& post,
                        const std::filesystem::path& scenario_file,
                        std::shared_ptr<fork_server> copies);

/// Throws `input_error` for a scenario that wants a standby where there can be
/// none.
void refuse_idle_standby(const run_plan& plan, const run_settings& settings);

} // namespace caps
