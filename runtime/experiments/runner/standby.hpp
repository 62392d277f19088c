#pragma once

#include "runtime/cluster/control/fork_server.hpp"
#include "runtime/cluster/control/launch_spec.hpp"
#include "runtime/cluster/control/standby_post.hpp"
#include "runtime/experiments/runner/reported_run.hpp"

#include <filesystem>
#include <memory>
#include <string>

namespace caps {

/// Serializes the report options that a standby needs after failover.
std::string text_of(const report_options& x);

/// Runs this process as the standby. If the head fails, continues the run and
/// writes its outputs.
///
/// @param copies a fork server that holds this plan; may be null
exit_code stand_by_head(run_plan& plan, run_settings settings,
                        const launch_spec& order, standby_post& post,
                        const std::filesystem::path& scenario_file,
                        std::shared_ptr<fork_server> copies);

/// Throws `input_error` if a single-process run on the real clock sets
/// `membership.standby`.
void refuse_idle_standby(const run_plan& plan, const run_settings& settings);

} // namespace caps
