// Diagnoses a run that has just ended, spending at most a few seconds on
// re-execution. The result is the text that is printed to explain why the run
// diverged or looks unhealthy.

#include "runtime/run/final_diagnosis.hpp"

#include "runtime/recording/replay/diagnose_run.hpp"
#include "runtime/recording/store/recording_level.hpp"
#include "runtime/run/resource_estimate.hpp"

#include <fmt/format.h>

namespace caps {

std::string final_diagnosis(const run_plan& plan, const run_settings& settings,
                            const std::filesystem::path& out,
                            const run_end& end) {
  auto has_diverged = end.code == exit_code::diverged;
  auto ended_badly = has_diverged || end.degraded;
  if (parse_recording_level(plan.scenario.recording) < recording_level::events)
    return ended_badly
             ? "To find the cause, repeat the run with --record events.\n"
             : "";
  // The diagnosis calls this only if it must re-execute a part of the run.
  auto own_plan = [&](recording_file&) {
    // Private data is in each node's own files, which may be on other hosts.
    if (settings.processes > 1 && plan.data.train->is_private())
      throw error("the nodes' data is private");
    check_simulation_memory(plan);
    return plan;
  };
  try {
    auto result
      = diagnose_run(out / "run.caps", {.plan = own_plan,
                                        .threads = settings.threads,
                                        .time_limit = std::chrono::seconds{10},
                                        .canceled = settings.interrupted,
                                        .verifies_outliers = has_diverged});
    if (result.findings.empty())
      return {};
    if (!result.remark.empty())
      result.remark
        += fmt::format("\nTo try again, run: {}", result.command("diagnose"));
    return result.text();
  } catch (const std::exception& e) {
    return ended_badly
             ? fmt::format("The run cannot be diagnosed: {}\n", message_of(e))
             : "";
  }
}

} // namespace caps
