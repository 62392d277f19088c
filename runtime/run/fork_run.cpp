#include "runtime/run/fork_run.hpp"

#include "messages/base/safe_paths.hpp"
#include "runtime/os/interrupt.hpp"
#include "runtime/os/setup_phase.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/recording/replay/calibrated_plan.hpp"
#include "runtime/recording/replay/fork.hpp"
#include "runtime/recording/replay/fork_parent.hpp"
#include "runtime/recording/replay/kernel_selection.hpp"
#include "runtime/recording/replay/recorded_plan.hpp"
#include "runtime/recording/replay/run_extension.hpp"
#include "runtime/recording/store/verify.hpp"
#include "runtime/reporting/outputs/output_directory.hpp"
#include "runtime/run/reported_run.hpp"
#include "runtime/run/resource_estimate.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <string>

namespace caps {

namespace {

namespace fs = std::filesystem;

/// Returns the directory for a fork's timing traces. It is a sibling of the
/// output directory, because the traces are written first.
fs::path fork_trace_directory(const fs::path& out, bool force) {
  auto result = path_beneath(out.parent_path(), out.filename() += "-times");
  if (!force && fs::exists(result))
    throw input_error(fmt::format(
      "{}: already exists; choose another --out, or overwrite it with --force",
      result.string()));
  return result;
}

bool changes_network(const std::string& setting) {
  return std::ranges::any_of(tables_of_setting(setting), [](const auto& x) {
    return x == "network" || x == "host" || x == "site";
  });
}

} // namespace

exit_code fork_run(const fork_options& options, const components& registry) {
  run_settings settings;
  settings.threads = options.thread_count();
  settings.interrupted = &watch_interrupts();
  ignore_sigpipe();
  setup_phase setup{{settings.interrupted, !options.quiet}};
  settings.setup = &setup;
  recording_file file{options.recording};
  auto differs = select_kernels_for(file);
  if (differs && !options.quiet)
    print_diagnostic("warning: {}\n", *differs);
  auto plan = verified_plan_of(file, registry, setup);
  setup.begin("preparing the fork");
  check_fork(file, options.at);
  auto latest
    = last_with_equal_replicas(file, plan, options.at, options.settings);
  auto [at, from] = find_fork_point(file, plan, latest, options.from_start);
  auto changes = options.settings;
  if (auto length = take_length_settings(changes); !length.empty()) {
    auto last = last_before_final_rounds(file, plan);
    plan = extended_plan(file, plan, length, registry);
    if (at > last)
      throw input_error(fmt::format(
        "--at {}: the run's length cannot change in its final rounds, "
        "which begin at event {}; choose an earlier event, or use 'resume'",
        options.at, last + 1));
  }
  report_options reports;
  reports.out = options.out.empty()
                  ? default_output_directory(plan.scenario.name + "-fork")
                  : options.out;
  reports.force = options.force;
  reports.parent = describe_parent(file, at, reports.out);
  reports.origin = fmt::format("from {}, forked after event {}",
                               options.recording.string(), at);
  auto uses_traces = plan.scenario.clock == "real";
  if (uses_traces) {
    auto times = fork_trace_directory(reports.out, options.force);
    plan = make_calibrated_plan(std::move(plan), file, times, registry, &setup);
    reports.origin += fmt::format("; real clock up to the fork, then virtual "
                                  "clock with the timing traces in {}",
                                  times.string());
  }
  if (differs)
    reports.warnings.push_back(*differs);
  auto warn = [&](const std::string& text) {
    reports.warnings.push_back(text);
    if (!options.quiet)
      print_diagnostic("warning: {}\n", text);
  };
  if (auto text = check_memory(plan, 1))
    warn(*text);
  if (at == latest && at < options.at)
    warn(fmt::format("--at {}: forking after event {} instead, so that all "
                     "replicas get the new settings in the same step",
                     options.at, at));
  if (at < latest)
    warn(fmt::format("--at {}: forking after event {} instead, because the "
                     "membership changes next; to keep that change, choose an "
                     "event after the following run snapshot",
                     options.at, at));
  if (uses_traces && std::ranges::any_of(changes, changes_network))
    warn("the recorded delays stay in effect, and the new network settings add "
         "to them; to predict another network, use 'calibrate'");
  reports.changes = fork_changes(file, at, changes);
  plan = with_changes(std::move(plan), reports.changes, registry);
  if (plan.changes)
    for (const auto& x : plan.changes->warnings())
      warn(x);
  if (from) {
    reports.original = &file;
    settings.from = &*from;
  }
  auto spec = fork_spec(file, plan, at, settings.from);
  reports.prefix_length = spec.order_until;
  reports.quiet = options.quiet;
  reports.json = options.json;
  return run_and_report(
    plan, settings, reports, [&](const run_services& services, memory_meter&) {
      return resimulation{file, plan, settings, spec}.run(services);
    });
}

} // namespace caps
