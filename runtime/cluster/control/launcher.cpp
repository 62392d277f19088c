// Runs a plan in several processes on this host (`--processes`).

#include "runtime/cluster/control/head.hpp"
#include "runtime/cluster/control/launch.hpp"
#include "runtime/os/limits.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace caps {

void ensure_files_for_launch(size_t processes) {
  // Descriptors for results, the recording, networking and temporary use.
  constexpr size_t own = 22;
  // Heartbeats, shared memory, reconnection sockets and the socket mesh.
  ensure_files(own + 6 * processes + processes * (processes + 1));
}

run_end run_processes(const run_plan& plan, const run_settings& settings,
                      const std::filesystem::path& scenario_file,
                      std::shared_ptr<fork_server> forkserver,
                      const run_services& services) {
  ensure_head_threads(settings);
  auto count = settings.processes;
  std::vector<std::string> names;
  for (size_t i = 0; i < count; ++i)
    names.push_back(fmt::format("process {}", i));
  process_group group{
    plan,
    settings,
    {std::move(names), scenario_file, std::nullopt, std::move(forkserver)}};
  // The machine's compute threads are divided among the processes.
  group.add_local_host(count, {std::max<size_t>(1, settings.threads / count)});
  return run_head(plan, settings, services, group,
                  placement::round_robin(plan.training.nodes, count));
}

} // namespace caps
