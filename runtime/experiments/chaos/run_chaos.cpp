// The command `caps_runtime chaos`, which simulates a protocol under random
// faults, one run per seed. It prints each invariant violation with a command
// that reproduces it. A run that aborts cleanly because nodes were lost is no
// failure. A view is one change of the live nodes.

#include "runtime/experiments/chaos/run_chaos.hpp"

#include "runtime/experiments/chaos/chaos.hpp"
#include "runtime/os/interrupt.hpp"
#include "runtime/os/json_output.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/os/subprocess.hpp"
#include "runtime/recording/replay/kernel_selection.hpp"
#include "runtime/reporting/outputs/stopwatch.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <unistd.h>

namespace caps {

namespace {

/// Returns a command line that reproduces the failure.
std::string command_of(const chaos_test_options& options,
                       const chaos_failure& failure) {
  auto result
    = fmt::format("caps_runtime chaos {} --first-seed {} --runs 1 --faults {}",
                  shell_quote(options.scenario.string()), failure.seed,
                  fmt::join(failure.faults, ","));
  for (const auto& setting : options.settings)
    result += fmt::format(" --set {}", shell_quote(setting));
  for (const auto& plugin : options.plugins)
    result += fmt::format(" --plugin {}", shell_quote(plugin.string()));
  return result;
}

/// Shows the progress of a chaos test on a terminal.
class chaos_progress {
public:
  explicit chaos_progress(bool shown)
    : visible_(shown && isatty(STDERR_FILENO) != 0) {}

  ~chaos_progress() {
    if (visible_)
      print_diagnostic("\r\x1b[K");
  }

  chaos_progress(const chaos_progress&) = delete;
  chaos_progress& operator=(const chaos_progress&) = delete;

  void show(const chaos_summary& summary, int64_t runs) {
    if (!visible_ || time_.seconds() < due_)
      return;
    due_ = time_.seconds() + 0.2;
    print_diagnostic("\r\x1b[K{} of {} runs, {} failed", summary.runs, runs,
                     summary.failures.size());
  }

private:
  bool visible_;
  stopwatch time_;
  double due_ = 0;
};

json_object json_of(const chaos_test_options& options,
                    const chaos_summary& summary, double seconds) {
  auto failures = json_object::array();
  for (const auto& failure : summary.failures)
    failures.push_back({{"seed", failure.seed},
                        {"broken", failure.violation},
                        {"faults", failure.texts},
                        {"command", command_of(options, failure)}});
  return {{"scenario", options.scenario.string()},
          {"runs", summary.runs},
          {"gave_up", summary.aborted},
          {"first_gave_up", summary.first_aborted.text},
          {"views", summary.views},
          {"events", summary.events},
          {"faults", summary.faults},
          {"failures", failures},
          {"wall_seconds", seconds}};
}

void print_chaos_summary(const chaos_test_options& options,
                         const chaos_summary& summary, double seconds) {
  for (const auto& failure : summary.failures) {
    print("seed {}: {}\n", failure.seed, failure.violation);
    for (const auto& fault : failure.texts)
      print("  {}\n", fault);
    print_verbatim("  " + command_of(options, failure) + "\n\n");
  }
  if (summary.aborted > 0)
    print("seed {} aborted: {}\n", summary.first_aborted.seed,
          summary.first_aborted.text);
  int64_t faults = 0;
  for (const auto& [kind, count] : summary.faults)
    faults += count;
  print("{} runs: {} failed, {} aborted cleanly; {} faults, {} views, {} "
        "events; {:.1f} s, {:.0f} runs per minute\n",
        summary.runs, summary.failures.size(), summary.aborted, faults,
        summary.views, summary.events, seconds,
        60. * static_cast<double>(summary.runs) / seconds);
}

} // namespace

exit_code run_chaos(const chaos_test_options& options,
                    const components& registry) {
  const auto& interrupted = watch_interrupts(true);
  auto loaded = load_scenario(options.scenario, options.settings, registry);
  select_kernels_for(loaded.scenario);
  chaos_options chaos_settings = options;
  chaos_settings.interrupted = &interrupted;
  stopwatch elapsed;
  chaos_summary totals;
  {
    chaos_progress progress{!options.json};
    totals = chaos(chaos_settings, registry, [&](const chaos_summary& so_far) {
      progress.show(so_far, options.runs);
    });
  }
  if (options.json)
    print_json(json_of(options, totals, elapsed.seconds()));
  else
    print_chaos_summary(options, totals, elapsed.seconds());
  flush_standard_output();
  if (!totals.failures.empty())
    return exit_code::failure;
  return interrupted ? exit_code::interrupted : exit_code::success;
}

} // namespace caps
