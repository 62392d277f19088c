// Implements the commands `check-recording`, `merge`, `diff` and `replay`.

#include "runtime/experiments/analysis/recording_tools.hpp"

#include "messages/base/line_wrap.hpp"
#include "runtime/engine/execution/run.hpp"
#include "runtime/experiments/analysis/replay_branches.hpp"
#include "runtime/experiments/analysis/replay_channel.hpp"
#include "runtime/os/interrupt.hpp"
#include "runtime/os/json_output.hpp"
#include "runtime/os/setup_phase.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/recording/debugger/position.hpp"
#include "runtime/recording/debugger/prompt.hpp"
#include "runtime/recording/debugger/session.hpp"
#include "runtime/recording/merge/merge.hpp"
#include "runtime/recording/replay/kernel_selection.hpp"
#include "runtime/recording/replay/recorded_plan.hpp"
#include "runtime/recording/replay/recording_diff.hpp"
#include "runtime/recording/replay/replay_check.hpp"
#include "runtime/recording/store/integrity.hpp"
#include "runtime/reporting/outputs/console.hpp"
#include "runtime/reporting/outputs/stopwatch.hpp"
#include "runtime/reporting/report/run_summary.hpp"
#include "runtime/run/resource_estimate.hpp"

#include <fmt/format.h>

#include <cstdio>
#include <iostream>

#include "runtime/os/directory_lock.hpp"
#include <unistd.h>

namespace caps {

namespace {

/// Completes the sentence "the run ...".
const char* recorded_end_phrase(const std::optional<run_end>& end) {
  if (!end)
    return "is in progress or was killed";
  switch (end->code) {
    case exit_code::success:
      return "has finished";
    case exit_code::diverged:
      return "has diverged";
    case exit_code::interrupted:
      return "was interrupted";
    default:
      return "has failed";
  }
}

} // namespace

exit_code check_recording_file(const check_recording_options& options) {
  recording_file file{options.recording};
  auto contents = check_integrity(file);
  if (options.json) {
    print_json({{"recording", options.recording.string()},
                {"events", contents.events},
                {"metrics", contents.metrics},
                {"notes", contents.notes},
                {"snapshots", contents.snapshots},
                {"payloads", contents.payloads},
                {"transactions", contents.transactions},
                {"ended", contents.ended}});
    return exit_code::success;
  }
  auto end = contents.ended ? read_run_end(file) : std::nullopt;
  print("{}: intact: {} events, {} metrics, {} notes, {} snapshots, {} "
        "payloads in {} transactions; the run {}\n",
        options.recording.string(), contents.events, contents.metrics,
        contents.notes, contents.snapshots, contents.payloads,
        contents.transactions, recorded_end_phrase(end));
  flush_standard_output();
  return exit_code::success;
}

exit_code merge_recording_parts(const merge_options& options) {
  auto destination = options.out.empty() ? "run.caps" : options.out;
  if (std::filesystem::exists(destination)) {
    if (!options.force)
      throw input_error(fmt::format("--out {}: already exists; choose another "
                                    "file, or overwrite it with --force",
                                    destination.string()));
    // It may be the recording of a live run.
    throw_if_locked(std::filesystem::absolute(destination).parent_path());
  }
  auto merged = merge_recordings(options.parts, destination);
  if (options.json) {
    print_json({{"recording", destination.string()},
                {"events", merged.events},
                {"processes", merged.parts},
                {"bytes", merged.bytes},
                {"clocks", merged.clocks},
                {"missing", merged.remarks}});
    return exit_code::success;
  }
  print("{}: {} events from {} processes\n", destination.string(),
        merged.events, merged.parts);
  for (const auto* lines : {&merged.clocks, &merged.remarks})
    for (const auto& line : *lines)
      print("{}\n", line);
  flush_standard_output();
  return exit_code::success;
}

namespace {

/// Implements `replay --verify`: re-executes the run and compares its events
/// with the recorded ones.
exit_code verify_replay(const replay_options& options,
                        const components& registry) {
  run_settings settings;
  settings.threads = options.thread_count();
  settings.interrupted = &watch_interrupts();
  setup_phase setup{{settings.interrupted, true}};
  recording_file file{options.recording};
  auto kernel_warning = select_kernels_for(file);
  auto plan = checked_plan_of(file, registry, setup);
  check_simulation_memory(plan);
  setup.end();
  stopwatch elapsed;
  std::optional<int64_t> resume_at;
  if (!options.resume_at.empty())
    resume_at = event_at_position(file, options.resume_at, "--resume-at");
  auto report = check_replay(file, plan, settings, resume_at);
  print("{}: re-executed on the {} clock in {}: {}", options.recording.string(),
        plan.scenario.clock, human_seconds(elapsed.seconds()), report.text());
  // Different CPU kernels are mentioned only if there is a mismatch to explain.
  if (kernel_warning && report.first)
    print("{}\n", *kernel_warning);
  flush_standard_output();
  return report.first ? exit_code::failure : exit_code::success;
}

} // namespace

exit_code replay_recording(const replay_options& options,
                           const components& registry) {
  if (options.verify)
    return verify_replay(options, registry);
  ignore_sigpipe();
  auto branches = open_branches(options, registry);
  auto& debugger = branches->current();
  debugger.place().to_position(event_at_position(debugger.file(), options.at));
  auto format
    = options.json ? replay_output_format::json : replay_output_format::text;
  if (options.channel_fd >= 0)
    serve_replay(debugger, json_channel{options.channel_fd});
  else if (!options.commands.empty())
    run_lines(debugger, options.commands, format, stdout);
  else if (isatty(STDIN_FILENO) != 0)
    run_prompt(debugger, format);
  else
    run_lines(debugger, std::cin, format, stdout);
  return exit_code::success;
}

exit_code diff_recordings(const diff_options& options) {
  recording_file first{options.recording};
  recording_file second{options.other_recording};
  auto result = diff(first, second);
  print_verbatim(options.json ? result.json() : wrapped(result.text()));
  flush_standard_output();
  return exit_code::success;
}

} // namespace caps
