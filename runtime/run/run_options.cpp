// Applies the command-line options of a run: loads the scenario with its
// overrides, and determines the processes or hosts that it runs on.

#include "runtime/run/run_options.hpp"

#include "messages/base/errors.hpp"
#include "runtime/engine/planning/key_checks.hpp"
#include "runtime/engine/planning/membership_plan.hpp"
#include "runtime/recording/replay/kernel_selection.hpp"
#include "runtime/scenario/node_count.hpp"

#include <fmt/format.h>

namespace caps {

std::vector<std::string> run_options::all_settings() const {
  auto result = settings;
  if (seed)
    result.push_back(fmt::format("seed={}", *seed));
  if (!clock.empty())
    result.push_back(fmt::format("clock.kind=\"{}\"", clock));
  if (!record.empty())
    result.push_back(fmt::format("recording.level=\"{}\"", record));
  return result;
}

loaded_scenario load_run(const run_options& options,
                         const components& registry) {
  auto result
    = load_scenario(options.scenario, options.all_settings(), registry);
  auto& scenario = result.scenario;
  if (!result.locations.unread_tables().empty())
    return result; // the other checks would see defaults in their place
  reject_overridden_keys(result);
  select_kernels_for(scenario);
  if (options.processes == 1 && !options.on_hosts())
    return result;
  // Several processes need the real clock. Switch to it, unless the user has
  // explicitly asked for the virtual clock.
  if (scenario.clock == "virtual" && result.locations.is_set("clock.kind"))
    throw input_error(fmt::format("{}: the virtual clock cannot run on several "
                                  "{}; use --clock real, or run in one process",
                                  options.clock.empty()
                                    ? result.locations.location("clock.kind")
                                    : "--clock virtual",
                                  options.on_hosts() ? "hosts" : "processes"));
  check_process_count(options, scenario);
  // Warn only in the head. Node processes have a `launch_spec_fd`.
  if (options.launch_spec_fd < 0 && options.threads > 0
      && options.threads < options.processes)
    result.locations.warn(fmt::format(
      "--threads: is raised to {}, one per process", options.processes));
  scenario.clock = "real";
  default_to_elastic_membership(result);
  return result;
}

void check_process_count(const placement_options& options,
                         const scenario& scenario) {
  auto nodes = count_all_nodes(scenario);
  if (static_cast<int64_t>(options.processes) > nodes)
    throw input_error(fmt::format("--processes {}: the scenario has only {} "
                                  "nodes",
                                  options.processes, nodes));
}

std::optional<hosts_file> hosts_of(const placement_options& options,
                                   const std::optional<job>& job) {
  if (!options.on_hosts()) {
    if (options.head_only)
      throw input_error(
        "--head-only applies only to cluster runs; add --hosts");
    return std::nullopt;
  }
  if (options.processes > 1)
    throw input_error("--processes: a cluster run has one process per host; "
                      "remove --processes or --hosts");
  auto result = job ? hosts_of(*job, options.cluster_folder)
                    : read_hosts_file(options.hosts);
  if (job)
    result.join_timeout = options.join_timeout.value_or(job_join_timeout);
  if (options.head_only)
    result.head.reset();
  result.term = options.term;
  return result;
}

} // namespace caps
