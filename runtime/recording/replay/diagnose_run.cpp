// Opens a recording and finds out why its run diverged or degraded. Connects
// `diagnose` to the re-execution with which it tests suspects. The plan is
// loaded only if `diagnose` asks for it.

#include "runtime/recording/replay/diagnose_run.hpp"

#include "runtime/recording/replay/rerun_states.hpp"

#include <optional>

namespace caps {

diagnosis diagnose_run(const std::filesystem::path& recording,
                       const reexecution_options& options) {
  recording_file file{recording};
  // Re-execution gets its own connection to the file. When its time limit
  // expires, the diagnosis can still read `file` and report what it has found.
  std::optional<recording_file> limited;
  std::optional<run_plan> plan;
  std::optional<rerun_states> states;
  auto reexecute = [&]() -> node_states& {
    plan.emplace(options.plan(limited.emplace(recording)));
    limited->guard().watch(options.canceled);
    limited->guard().limit(options.time_limit);
    // With no `memory` for its cache, only each node's newest state is kept.
    return states.emplace(
      *limited, *plan,
      rerun_states::options{.threads = options.threads,
                            .memory = 0,
                            .snapshot_memory = size_t{1} << 27});
  };
  return diagnose(file, {reexecute, options.verifies_outliers});
}

} // namespace caps
