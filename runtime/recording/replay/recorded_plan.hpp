#pragma once

#include "runtime/engine/planning/plan.hpp"
#include "runtime/engine/planning/scenario_change.hpp"
#include "runtime/os/common_options.hpp"
#include "runtime/recording/format/recording_file.hpp"
#include "runtime/recording/replay/rerun.hpp"

#include <string>

// Rebuilds a `run_plan` from the scenario in a recording, for re-execution and
// reports.

namespace caps {

/// Returns the scenario changes applied during the recorded run; only a fork
/// has any.
std::vector<scenario_change> changes_of(recording_file& file);

/// Builds a schedule that applies `changes` to the recorded scenario. Returns
/// null if there are no changes.
std::shared_ptr<const change_schedule>
make_changes(recording_file& file, const std::vector<scenario_change>& changes,
             const components& registry);

/// Parses a scenario stored with a run, treating it as untrusted input.
/// @param path the run's directory or a file in it; see `with_kept_sources`
/// @throws input_error if the scenario is invalid, or names code that is
///   neither already loaded nor allowed by `registry.policy`
/// @throws data_error if the scenario includes other files
loaded_scenario load_recorded(const std::string& scenario,
                              const std::string& path,
                              const components& registry);

/// Throws `input_error` unless the scenario has as many nodes as its recording.
/// Call it before planning, which a crafted file could otherwise make costly.
void check_node_count(const recording_file& file, const scenario& recorded);

/// Removes the settings that choose a device from `settings`, and returns them.
/// They change only the rounding, so a recorded run can continue with them.
std::vector<std::string>
take_device_settings(std::vector<std::string>& settings);

/// Rebuilds the plan of a recorded run from the scenario stored in the
/// recording. Its code must be in `registry` or allowed by `registry.policy`.
/// @param devices the result of `take_device_settings`
/// @throws input_error if code is not allowed, the recording has no
///   events, the scenario is invalid, or its node count or model layout differs
///   from the recording's
run_plan plan_of(recording_file& file, const components& registry,
                 setup_phase* setup = nullptr,
                 const std::vector<std::string>& devices = {});

/// Like `plan_of`, but first verifies the recording's checksums.
/// @throws data_error if the recording is corrupt
run_plan checked_plan_of(recording_file& file, const components& registry,
                         setup_phase& setup,
                         const std::vector<std::string>& devices = {});

/// Like `plan_of`, but also accepts a recording without events.
run_plan plan_without_events_of(recording_file& file,
                                const components& registry,
                                setup_phase* setup = nullptr,
                                const std::vector<std::string>& devices = {});

/// Whether a link can drop or duplicate messages.
bool has_lossy_links(const run_plan& plan);

/// Loads what a `rerun` needs from the recording in addition to the events,
/// such as how often each message was delivered over a lossy link.
rerun_inputs load_rerun_inputs(recording_file& file, const run_plan& plan);

/// Returns the layout of the parameters that `node` holds.
parameter_layout layout_of(const run_plan& plan, node_id node);

} // namespace caps
