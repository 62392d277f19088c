// Implements `caps_runtime resume`: continues an interrupted, killed or failed
// run in its own directory, or extends a finished one.

#include "runtime/run/resume_run.hpp"

#include "runtime/cluster/control/launch.hpp"
#include "runtime/cluster/hosts/cluster_head.hpp"
#include "runtime/engine/planning/node_data.hpp"
#include "runtime/engine/planning/privacy_ledgers.hpp"
#include "runtime/engine/snapshots/run_archive.hpp"
#include "runtime/engine/snapshots/server_snapshot.hpp"
#include "runtime/os/directory_lock.hpp"
#include "runtime/os/json_output.hpp"
#include "runtime/os/setup_phase.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/recording/format/lock_probe.hpp"
#include "runtime/recording/format/rounding.hpp"
#include "runtime/recording/merge/merge.hpp"
#include "runtime/recording/replay/fork.hpp"
#include "runtime/recording/replay/kernel_selection.hpp"
#include "runtime/recording/replay/recorded_plan.hpp"
#include "runtime/recording/replay/run_extension.hpp"
#include "runtime/recording/store/integrity.hpp"
#include "runtime/recording/store/latest_snapshot.hpp"
#include "runtime/recording/store/run_snapshot_io.hpp"
#include "runtime/reporting/outputs/output_directory.hpp"
#include "runtime/reporting/report/run_summary.hpp"
#include "runtime/run/execution.hpp"
#include "runtime/run/reported_run.hpp"
#include "runtime/run/row_callbacks.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <optional>
#include <vector>

namespace caps {

namespace {

namespace fs = std::filesystem;

constexpr auto recording_name = "run.caps";

/// Whether the file is named like a recording part, the recording of one
/// process: "part-1.caps" or "f6550007df0f2080-part-1.caps".
bool is_part_file(const fs::path& file) {
  auto name = file.stem().string();
  auto i = name.rfind("part-");
  return file.extension() == ".caps" && i != name.npos
         && (i == 0 || name[i - 1] == '-');
}

std::vector<fs::path> part_files_in(const fs::path& folder) {
  std::vector<fs::path> result;
  std::error_code missing;
  for (const auto& entry : fs::directory_iterator{folder, missing})
    if (is_part_file(entry.path()))
      result.push_back(entry.path());
  return result;
}

/// Returns the run directory for `given` (the directory or its recording).
fs::path folder_to_resume(const fs::path& given) {
  if (fs::is_directory(given))
    return given;
  if (given.filename() != recording_name)
    throw input_error(
      fmt::format("{}: expected a run directory or the {} in it",
                  given.string(), recording_name));
  return given.has_parent_path() ? given.parent_path() : fs::path{"."};
}

/// Brings the directory of a killed run into a state that can be resumed.
/// Checks that no program has the recording open, restores backed-up results,
/// and merges the recording parts of a multi-process run.
void recover_results(const fs::path& folder, bool quiet) {
  auto file = folder / recording_name;
  throw_if_in_use(file);
  for (const auto& part_file : part_files_in(folder))
    throw_if_in_use(part_file);
  restore_earlier_results(folder);
  auto parts = part_files_in(folder);
  auto has_parts = !fs::exists(file) && !parts.empty();
  if (!has_parts && !fs::exists(file))
    throw data_error(
      fmt::format("{}: cannot resume without {}; run the scenario again",
                  folder.string(), recording_name));
  // Resuming replaces the files in the manifest, so the recording must be one
  // of them.
  auto is_listed = [&](const fs::path& candidate) {
    return is_in_manifest(folder, candidate.filename().string());
  };
  if (has_parts ? std::ranges::none_of(parts, is_listed) : !is_listed(file))
    throw input_error(
      fmt::format("{}: not a run directory ({} does not list {}); use 'fork' "
                  "to continue in a new directory",
                  folder.string(), "files.txt",
                  (has_parts ? parts.front() : file).filename().string()));
  if (has_parts) {
    for (std::string suffix : {"", latest_snapshot_suffix})
      add_to_manifest(folder, recording_name + suffix);
    auto report = merge_recordings(part_files_in(folder), file);
    if (!quiet)
      for (const auto& remark : report.remarks)
        print_diagnostic("note: {}\n", remark);
  }
}

/// Whether the run in a directory has finished. The head then returns at once,
/// so the other hosts of a scheduler job must not wait for it.
bool has_final_summary(const fs::path& given) {
  auto summary
    = read_run_summary(fs::is_directory(given) ? given : given.parent_path());
  return summary && is_final(summary->end.code);
}

/// Throws `input_error` unless the run can continue where `options` say.
void check_placement(const resume_options& options, const run_plan& plan) {
  if (options.processes == 1 && !options.on_hosts())
    return;
  if (plan.scenario.clock != "real")
    throw input_error(fmt::format(
      "{}: the run used the virtual clock, which cannot run on several {}; "
      "resume it in one process",
      options.recording.string(), options.on_hosts() ? "hosts" : "processes"));
  check_process_count(options, plan.scenario);
  if (options.processes > 1)
    ensure_files_for_launch(options.processes);
}

exit_code report_already_finished(const recording_file& file,
                                  const run_end& end, bool json) {
  if (json) {
    print_json({{"recording", file.path().string()},
                {"ended", true},
                {"exit_code", static_cast<int>(end.code)},
                {"error", end.text.empty() ? json_object(nullptr)
                                           : json_object(end.text)}});
    return end.code;
  }
  auto ending
    = end.text.empty() ? std::string{} : fmt::format(": {}", end.text);
  print("{}: the run has already finished{}\n", file.path().string(), ending);
  flush_standard_output();
  return end.code;
}

/// Describes the resume point in one line, for the console and the log.
std::string describe_resume_point(recording_file& file,
                                  const run_snapshot* from, int64_t last) {
  auto level = file.meta("level").value_or("?");
  if (from != nullptr && level == "metrics") // the server is the last node
    return fmt::format("resuming from the server's snapshot after round {}",
                       step_in(from->nodes.back()));
  if (from != nullptr)
    return fmt::format("resuming from the run snapshot after event {} of {}",
                       from->position, last);
  if (level == "metrics")
    return "the recording has no events (level \"metrics\"): restarting from "
           "the beginning";
  return fmt::format(
    "no run snapshot before event {}: restarting from the beginning", last);
}

} // namespace

exit_code resume_run(const resume_options& options,
                     const components& registry) {
  // As in `run_scenario`, all hosts of a scheduler job but one join the head.
  auto scheduler_job = job_of(options, !options.hosts.empty());
  if (scheduler_job && !scheduler_job->is_head())
    return options.settings.empty() && has_final_summary(options.recording)
             ? exit_code::success
             : join_head(*scheduler_job, options);
  auto hosts = hosts_of(options, scheduler_job);
  auto early_listener = scheduler_job ? postpone_hosts(*hosts) : nullptr;
  auto other_settings = options.settings;
  auto length_settings = take_length_settings(other_settings);
  auto devices = take_device_settings(other_settings);
  if (!other_settings.empty())
    throw input_error(
      fmt::format("--set {}: resume can change only training.steps, "
                  "training.rounds, training.duration or the device; use "
                  "'fork' instead",
                  other_settings.front()));
  auto settings = initial_settings(options, /*is_head=*/true);
  setup_phase setup{{settings.interrupted, !options.quiet}};
  settings.setup = &setup;

  // Clean up after a killed run, and find how much of its recording is intact.
  auto reports = report_options_from(options);
  reports.out = folder_to_resume(options.recording);
  directory_lock lock{reports.out};
  recover_results(reports.out, options.quiet || options.json);
  recording_file file{reports.out / recording_name};
  setup.begin("checking the recording");
  auto intact = find_intact_prefix(file);
  // The run is complete only if its summary was written too. Until then, a
  // resumed run has that of its stop.
  auto end = intact.ended ? read_run_end(file) : std::nullopt;
  if (end && is_final(end->code) && length_settings.empty()
      && has_final_summary(reports.out)) {
    setup.end();
    return report_already_finished(file, *end, options.json);
  }
  auto kernel_warning = select_kernels_for(file);
  if (kernel_warning && !options.quiet)
    print_diagnostic("warning: {}\n", *kernel_warning);
  if (!intact.corruption.empty() && !options.quiet)
    print_diagnostic(
      "warning: {}; treating the recording as truncated after event {}\n",
      intact.corruption, std::min(intact.rows.events, file.last()));
  file.end_at(intact.rows);

  // Rebuild the plan from the recorded scenario.
  setup.begin(""); // loading plugins may prompt the user
  auto plan = plan_without_events_of(file, registry, &setup, devices);
  check_placement(options, plan);

  // Find the last event to keep. The events of the stop or failure must not be
  // repeated, nor the final rounds of a run that is being extended.
  setup.begin("finding the resume point");
  auto has_failed
    = end && !is_final(end->code) && end->code != exit_code::interrupted;
  auto last = has_failed ? last_before_failure(file, end->text)
                         : last_before_stop(file);
  auto on_real_clock = plan.scenario.clock == "real";
  if (!length_settings.empty()) {
    last = std::min(last, last_before_final_rounds(file, plan));
    plan = extended_plan(file, plan, length_settings, registry);
  }
  if (hosts)
    plan = with_data_schema(std::move(plan));
  settings.resumes = true;
  // Forked node processes inherit the plan, so it must be final by now.
  execution training{plan, settings, std::move(hosts)};
  reports.warnings = training.warnings();
  if (kernel_warning)
    reports.warnings.insert(reports.warnings.begin(), *kernel_warning);
  settings.parts = plan_recording_parts(plan, settings.processes, reports.out);

  // Start from the latest run snapshot up to that event.
  std::optional<run_snapshot> from;
  // A finished simulation repeats at least its last event, which ends the run.
  auto repeats_last = !on_real_clock && end && is_final(end->code);
  auto has_server_snapshot
    = !plan.training.disclosures.allows(disclosure::trace);
  if (!options.from_start) {
    from = has_server_snapshot
             ? read_server_snapshot(reports.out)
             : run_snapshot_before(file, repeats_last ? last : last + 1);
    if (from)
      check_nodes(*from, plan.nodes.size());
    check_private_resume(plan,
                         {.has_snapshot = from.has_value(),
                          .extends = !length_settings.empty(),
                          .has_remote_hosts = settings.has_remote_hosts},
                         file.path());
  }
  if (from) {
    reports.original = &file;
    settings.from = &*from;
  }
  // Events that this process cannot repeat bit for bit are computed anew,
  // instead of being compared with the recording.
  auto begin = from ? from->position : 0;
  if (auto reason = describe_other_rounding(file, begin);
      reason && !on_real_clock) {
    last = begin;
    if (!options.quiet && !kernel_warning)
      print_diagnostic("warning: {}: {}\n", file.path().string(), *reason);
  }
  auto spec = fork_spec(file, plan, last, settings.from);
  if (!on_real_clock)
    reports.prefix_length = spec.order_until;

  // Write to the same directory. The earlier results stay in a backup until the
  // new run has caught up with them.
  auto resume_point = describe_resume_point(file, settings.from, last);
  reports.changes = changes_of(file);
  reports.parent = file.meta("parent");
  reports.force = true;
  reports.origin = fmt::format("from the recording {}; {};",
                               file.path().string(), resume_point);
  // The run has caught up once it has recorded the last kept event again. A
  // recording without events offers no such test, so then only a finished run
  // replaces the earlier results, unless it continues from a server's snapshot.
  auto has_events = file.meta("level") != "metrics";
  std::optional<resimulation> replay;
  reports.caught_up = [&](int64_t recorded) {
    if (has_server_snapshot)
      return from.has_value();
    // The head of several processes records only the copied events.
    if (settings.processes > 1)
      return has_events && recorded >= begin;
    return has_events && recorded >= last
           && (on_real_clock || (replay && replay->matched() >= last));
  };
  if (auto processes = file.meta("processes");
      processes && settings.processes == 1)
    resume_point += fmt::format(", in one process (originally {})", *processes);
  if (!options.quiet && !options.json)
    print("{}: {}\n", file.path().string(), resume_point);

  row_callbacks callbacks{options.callback_fd, settings, reports};

  // A real-clock run continues from the snapshot. A simulation first repeats
  // the recorded events after the snapshot, and compares them with the
  // recording.
  return run_and_report(
    plan, settings, reports,
    [&](const run_services& services, memory_meter& memory) {
      early_listener.reset();
      if (on_real_clock)
        return training.run(reports.out, services, memory,
                            options.metrics_port);
      return replay.emplace(file, plan, settings, spec).run(services);
    });
}

} // namespace caps
