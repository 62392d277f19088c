#include "runtime/cluster/control/failure_detector_config.hpp"
#include "runtime/cluster/control/head.hpp"
#include "runtime/cluster/control/launch.hpp"
#include "runtime/cluster/control/link_config.hpp"
#include "runtime/cluster/control/local_process_group.hpp"
#include "runtime/os/limits.hpp"

#include <algorithm>
#include <utility>

namespace caps {

void ensure_files_for_launch(size_t processes) {
  // Descriptors for results, the recording, networking and temporary use.
  constexpr size_t own = 17;
  ensure_files(own + local_group_descriptor_count(processes));
}

namespace {

local_group_settings
local_group_settings_of(const run_plan& plan, const run_settings& settings,
                        const std::filesystem::path& scenario_file) {
  auto count = settings.processes;
  local_group_settings all;
  all.where = placement::round_robin(plan.environment->nodes, count);
  all.scenario_file = scenario_file;
  // The machine's compute threads are divided among the processes.
  all.threads = std::max<size_t>(1, settings.threads / count);
  all.detector = make_failure_detector(plan.membership);
  all.restartable = can_restart_processes(plan);
  all.parts = settings.parts;
  all.resume_time = resume_time_of(settings);
  return all;
}

} // namespace

run_end run_processes(run_plan& plan, const run_settings& settings,
                      const std::filesystem::path& scenario_file,
                      std::shared_ptr<fork_server> forkserver,
                      run_observer& observer) {
  return run_head(plan, settings, observer, [&] {
    auto all = local_group_settings_of(plan, settings, scenario_file);
    all.forkserver = std::move(forkserver);
    return start_local_group(std::move(all));
  });
}

} // namespace caps
