// Connects a run to its outputs: the result files, the recording, the log and
// the console. New, resumed and forked runs all go through `run_and_report`, at
// the end of this file.

#include "runtime/run/reported_run.hpp"

#include "messages/base/files.hpp"
#include "messages/base/owner_only.hpp"
#include "messages/base/safe_paths.hpp"
#include "runtime/cluster/pki/certificate.hpp"
#include "runtime/engine/planning/client_data.hpp"
#include "runtime/engine/planning/data_metadata.hpp"
#include "runtime/engine/planning/intervals.hpp"
#include "runtime/engine/planning/membership_plan.hpp"
#include "runtime/engine/planning/metric_probe.hpp"
#include "runtime/engine/planning/privacy_ledgers.hpp"
#include "runtime/engine/planning/weights_split.hpp"
#include "runtime/engine/snapshots/run_archive.hpp"
#include "runtime/engine/snapshots/server_snapshot.hpp"
#include "runtime/os/file_descriptors.hpp"
#include "runtime/os/json_output.hpp"
#include "runtime/os/memory_meter.hpp"
#include "runtime/os/python_command.hpp"
#include "runtime/os/setup_phase.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/os/subprocess.hpp"
#include "runtime/os/version.hpp"
#include "runtime/recording/format/query.hpp"
#include "runtime/recording/replay/fork.hpp"
#include "runtime/recording/store/latest_snapshot.hpp"
#include "runtime/recording/store/recorder.hpp"
#include "runtime/recording/store/recording_metadata.hpp"
#include "runtime/recording/store/recording_part.hpp"
#include "runtime/recording/store/run_snapshot_io.hpp"
#include "runtime/reporting/outputs/availability.hpp"
#include "runtime/reporting/outputs/checkpoint_files.hpp"
#include "runtime/reporting/outputs/client_report.hpp"
#include "runtime/reporting/outputs/console.hpp"
#include "runtime/reporting/outputs/csv_outputs.hpp"
#include "runtime/reporting/outputs/output_directory.hpp"
#include "runtime/reporting/outputs/privacy_report.hpp"
#include "runtime/reporting/outputs/run_log.hpp"
#include "runtime/reporting/outputs/status_tracker.hpp"
#include "runtime/reporting/outputs/summary.hpp"
#include "runtime/reporting/outputs/throughput.hpp"
#include "runtime/reporting/outputs/weight_files.hpp"
#include "runtime/reporting/outputs/work_totals.hpp"
#include "runtime/reporting/report/csv_reader.hpp"
#include "runtime/reporting/report/report_data.hpp"
#include "runtime/reporting/report/tensorboard_export.hpp"
#include "runtime/reporting/tensorboard/tensorboard_observer.hpp"
#include "runtime/reporting/timing/timing_run.hpp"
#include "runtime/run/external_observer.hpp"
#include "runtime/run/part_merging.hpp"
#include "runtime/run/resource_estimate.hpp"
#include "runtime/run/run_conclusion.hpp"
#include "runtime/scenario/input_locator.hpp"
#include "runtime/scenario/source_files.hpp"
#include "runtime/scenario/writer.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <atomic>
#include <cmath>
#include <cstdio>
#include <ranges>

namespace caps {

namespace {

/// An extrapolated run predicts its totals from several short simulations. The
/// run itself is the first of them, and this function simulates the others.
std::vector<run_totals> time_longer_runs(const run_plan& plan,
                                         const run_settings& settings,
                                         const report_options& options) {
  if (!plan.facts.extrapolation)
    return {};
  if (options.parent || options.caught_up || settings.from != nullptr)
    throw input_error(
      "an extrapolated run cannot be forked, resumed or extended; run its "
      "scenario again, with any changes as --set");
  std::vector<run_totals> result;
  for (auto length : plan.facts.extrapolation->lengths | std::views::drop(1)) {
    if (settings.setup != nullptr)
      settings.setup->begin(fmt::format("simulating {} {} to extrapolate from",
                                        length,
                                        unit_plural(plan.training.unit)));
    result.push_back(time_run(plan, length, settings));
  }
  return result;
}

/// Returns the factor by which mixing alone shrinks the consensus distance
/// between two rows of rounds.csv. Defined only if every edge mixes after every
/// step.
std::optional<double> predicted_contraction(const run_plan& plan) {
  const auto& gap = plan.mixing_properties.spectral_gap;
  const auto& schedule = *plan.training.communication.schedule;
  if (!gap || schedule.round() != 1 || schedule.averages_in_groups())
    return std::nullopt;
  return std::pow(1 - *gap, plan.scenario.rounds_every);
}

/// Fails early if the final weights would not fit on disk. They are written
/// last, so hours of training could otherwise be lost.
void check_space_for_weights(const run_plan& plan,
                             const std::filesystem::path& folder) {
  auto needed = weights_bytes(plan);
  auto free = static_cast<double>(std::filesystem::space(folder).available);
  if (needed > free)
    throw error(fmt::format("{}: not enough disk space: the final weights "
                            "need {}, but only {} are free",
                            folder.string(), human_bytes(needed),
                            human_bytes(free)));
}

/// Refuses a run that would replace one of its own inputs, such as the weights
/// of `model.init_from`. It could then be neither resumed nor repeated.
void check_inputs_remain(const run_plan& plan,
                         const std::filesystem::path& out) {
  for (const auto& [key, path] : declared_paths(plan.scenario))
    // A run writes the copies of its Python files again.
    if (auto result = find_result(out, path);
        result && *result->begin() != sources_folder)
      throw input_error(fmt::format(
        "{}: {} is a result of the earlier run in {}, which this run would "
        "replace; choose another --out, or use a copy of the file",
        key, path, out.string()));
}

/// Returns the warnings that may appear in the result files. A run with
/// [privacy] withholds warnings that depend on its samples. The exception is
/// warnings that start with "privacy: ", which a Python task also raises
/// (overlap.py). They are fixed texts that say where the guarantee does not
/// hold.
std::vector<std::string> released_warnings(const run_plan& plan,
                                           const report_options& options) {
  auto result = all_warnings(plan, options);
  if (!plan.training.disclosures.allows(disclosure::text))
    std::erase_if(result, [&](const std::string& text) {
      return !text.starts_with("privacy: ")
             && !std::ranges::contains(plan.findings.scenario_warnings, text);
    });
  return result;
}

/// Decides when to commit, that is, to delete the backup of the directory's
/// earlier results. A new run deletes it once the nodes have started. A resumed
/// run waits until it has caught up with the earlier results, so that stopping
/// it loses no progress. `report_options::caught_up` is set only for a resumed
/// run, and `original` for any run that restores a snapshot, also a fork.
class output_committer final : public run_observer {
public:
  /// @param has_ledger whether training spends a privacy budget for good. The
  ///   earlier summary would then understate epsilon, and must not return.
  output_committer(output_directory& folder, const report_options& options,
                   bool has_ledger)
    : folder_(folder), options_(options), has_ledger_(has_ledger) {}

  void watch(const recorder* recording) { recording_ = recording; }

  void notify(const run_event& event) override {
    match(
      event,
      [&](const run_started&) {
        if (options_.original == nullptr)
          mark_training();
      },
      [&](const run_resumed&) { mark_training(); },
      [&](const step_progress&) {
        if (!committed_ && has_caught_up()) {
          committed_ = true;
          sync_file_system(folder_.path()); // before the backup is deleted
          folder_.commit();
        }
      });
  }

  /// Call after the run has ended and all output is written.
  void end(const run_end& end) {
    if (!options_.caught_up)
      return;
    if (end.code == exit_code::interrupted && !has_caught_up()
        && !(has_ledger_ && is_training_))
      throw error(
        fmt::format(
          "interrupted before the resumed run caught up; {} is unchanged",
          folder_.path().string()),
        end.code);
    if (!is_training_)
      throw error(
        fmt::format("{}; {} is unchanged", end.text, folder_.path().string()),
        end.code);
    folder_.commit();
    // Without a new model of a node, the earlier one is the newest.
    if (end.code == exit_code::success)
      folder_.drop_carried();
  }

private:
  void mark_training() {
    is_training_ = true;
    if (!options_.caught_up)
      folder_.commit();
    else if (auto earlier = folder_.earlier(); has_ledger_ && !earlier.empty())
      remove(pinned_directory{earlier} / "summary.json");
    if (options_.on_training)
      options_.on_training();
  }

  bool has_caught_up() const {
    return is_training_ && options_.caught_up && recording_ != nullptr
           && options_.caught_up(recording_->written());
  }

  output_directory& folder_;
  const report_options& options_;
  bool has_ledger_;
  const recorder* recording_ = nullptr;
  /// Whether the nodes run, and any restored history has been reported.
  bool is_training_ = false;
  bool committed_ = false;
};

/// Ends a run at its next event once it has lost its directory. The other
/// outputs follow this one, because they also delete and copy files by name.
struct directory_check final : run_observer {
  void notify(const run_event&) override { check_may_write(); }
};

/// Copies the scenario's Python files to the run's directory. It looks for new
/// files at each event, because code can import a module at any time.
class source_writer final : public run_observer {
public:
  source_writer(output_directory& results, const source_files& sources)
    : results_(results), sources_(sources) {
    update();
  }

  void notify(const run_event&) override { update(); }

private:
  void update() {
    if (auto now = sources_.revision(); std::exchange(revision_, now) == now)
      return;
    results_.claim({sources_folder});
    auto folder = path_beneath(results_.path(), sources_folder);
    ensure_directory(folder);
    auto files = sources_.folder_contents();
    auto names = std::views::keys(files);
    write_results_manifest(folder, {names.begin(), names.end()});
    for (const auto& [name, content] : files)
      if (!exists(folder / name) || text_of_file(folder / name) != content)
        write_file(folder / name, content);
  }

  output_directory& results_;
  const source_files& sources_;
  size_t revision_ = 0;
};

/// Returns the output directory of the run being resumed or forked; empty if
/// there is none.
std::filesystem::path
previous_results_directory(const output_directory& results,
                           const report_options& options) {
  if (options.caught_up)
    return results.earlier();
  return options.original != nullptr
           ? std::filesystem::absolute(options.original->path()).parent_path()
           : std::filesystem::path{};
}

/// Returns the faults of the scenario, including those that a fork has set.
planned_faults faults_of(const run_plan& plan) {
  auto result = plan.changes ? plan.changes->faults() : planned_faults{};
  result.add(plan.nodes);
  if (plan.membership != nullptr)
    result.add(plan.membership->faults);
  return result;
}

/// Enables the warnings that depend on how the run goes.
void watch_run(const run_plan& plan, status_tracker& status) {
  status.expect_faults(faults_of(plan));
  // A run may miss later changes, because a trace is usually longer than it.
  if (auto first_change = summarize_trace(plan).first_change)
    status.warn_unless_reached(
      to_seconds(*first_change),
      fmt::format("training ended before the first change in availability.file "
                  "at {}; check availability.unit",
                  to_text(*first_change)));
  if (!plan.changes) // a fork may have replaced the faults
    for (const auto& fault : plan.scenario.faults)
      status.warn_unless_reached(
        to_seconds(fault.at),
        fmt::format("[[fault]] entries at {} or later had no "
                    "effect: training had already ended",
                    to_text(fault.at)));
}

/// Returns the scenario's recording options, without an output file.
recorder_options recording_options(const run_plan& plan, size_t processes) {
  recorder_options result;
  result.level = parse_recording_level(plan.scenario.recording);
  result.snapshots = intervals_of(plan).snapshots;
  result.budget = plan.scenario.recording_budget;
  plan_run_snapshots(plan, processes, result);
  result.disclosures = plan.training.disclosures;
  return result;
}

/// Adds the recorder that the scenario requests; returns null if recording is
/// off.
recorder* add_recorder(const run_plan& plan, const run_settings& settings,
                       const report_options& options,
                       const std::shared_ptr<spdlog::logger>& log,
                       observers& all) {
  auto recorder_settings = recording_options(plan, settings.processes);
  recorder_settings.file = options.out / "run.caps";
  // A resumed run must not replace the earlier recording with a part of it.
  auto is_required = std::make_shared<std::atomic<bool>>(!!options.caught_up);
  recorder_settings.on_failure = [log, is_required](const std::string& reason) {
    check_may_write(); // the cause may be that the directory is gone
    if (*is_required)
      return;
    log->error("recording stopped: {}", reason);
    print_diagnostic("error: recording stopped: {}; the run continues\n",
                     reason);
  };
  if (settings.from != nullptr
      && plan.training.disclosures.allows(disclosure::trace)) {
    recorder_settings.original = options.original;
    recorder_settings.after = settings.from->position;
  }
  if (recorder_settings.level == recording_level::off)
    return nullptr;
  // With several processes, the node processes record the events. The head
  // records only metrics, in a file that is merged with theirs after the run.
  if (settings.processes > 1
      && recorder_settings.level > recording_level::metrics) {
    recorder_settings.level = recording_level::metrics;
    recorder_settings.file = settings.parts.file(settings.processes);
    recorder_settings.part = part_descriptor(
      settings.parts.run, settings.processes, settings.processes, {});
  }
  if (recorder_settings.original != nullptr)
    carry_over_latest_snapshot(*recorder_settings.original, *settings.from,
                               recorder_settings.file);
  auto metadata = recording_metadata_of(plan);
  if (!options.changes.empty())
    metadata.meta["changes"] = to_json(options.changes);
  if (options.parent)
    metadata.meta["parent"] = *options.parent;
  if (auto warnings = released_warnings(plan, options); !warnings.empty())
    metadata.meta["warnings"] = json_line(warnings);
  if (options.prefix_length > 0)
    metadata.meta["prefix_length"] = std::to_string(options.prefix_length);
  auto& result
    = all.add<recorder>(std::move(recorder_settings), std::move(metadata));
  if (is_required->exchange(false))
    if (auto failure = result.outcome().failure; !failure.empty())
      throw error(fmt::format("{}; resume needs room for a copy of the "
                              "recording; {} is unchanged",
                              failure, options.out.string()));
  return &result;
}

/// Returns the comment that begins the scenario.toml of a fork. That file has
/// the settings with which the run began, and cannot express later changes.
std::string comment_on_changes(const std::vector<scenario_change>& changes) {
  if (changes.empty())
    return {};
  std::string result = "# This run is a fork. Running this file repeats it "
                       "WITHOUT these changes:\n";
  for (const auto& change : changes)
    for (const auto& setting : change.settings)
      result += fmt::format("# after event {}: {}\n", change.after,
                            toml_string(setting));
  return result;
}

/// Claims the names of all result files, and writes the files that describe the
/// run.
void write_run_inputs(const run_plan& plan, const run_settings& settings,
                      const std::string& scenario_text,
                      output_directory& results) {
  auto names = result_file_names();
  std::ranges::move(weight_file_names(plan), std::back_inserter(names));
  results.claim(names);
  if (settings.parts)
    results.claim(part_file_names(settings.parts, settings.processes));
  write_file(results.path() / "scenario.toml", scenario_text);
  auto outline = nlohmann::json::parse(plan.facts.outline.json());
  if (scenario_text.contains("\"/")) // it names a file
    outline[run_location_key] = location_of_run(results.path()).string();
  write_file(
    results.path() / outline_file,
    outline.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace)
      + "\n");
}

/// Opens log.txt. A resumed run continues its earlier log.
std::shared_ptr<spdlog::logger> begin_run_log(const run_settings& settings,
                                              const report_options& options,
                                              const output_directory& results) {
  const auto& out = options.out;
  if (options.caught_up
      && std::filesystem::exists(results.earlier() / "log.txt"))
    std::filesystem::copy_file(path_beneath(results.earlier(), "log.txt"),
                               out / "log.txt");
  auto log = open_log(out / "log.txt", options.log_level);
  log->info("{} runs scenario {} with {} threads", version_text(),
            options.origin, settings.threads);
  if (settings.from != nullptr)
    log->info("resuming from the run snapshot after event {}",
              settings.from->position);
  return log;
}

/// Adds the warnings from planning to the log and to the run's status.
void log_plan_warnings(const run_plan& plan, const report_options& options,
                       spdlog::logger& log, status_tracker& status) {
  auto released = released_warnings(plan, options);
  // No file contains a withheld warning, so even a quiet run prints it.
  for (const auto& text : all_warnings(plan, options))
    if (options.quiet && !std::ranges::contains(released, text))
      print_diagnostic("warning: {}\n", text);
  for (const auto& text : released) {
    log.warn("{}", text);
    status.warn(text);
  }
}

/// Returns the column `wall_time` of an earlier metrics.csv.
std::deque<double> read_wall_times(const std::filesystem::path& file) try {
  std::deque<double> result;
  for (csv_reader rows{file, {"wall_time"}}; rows.next();)
    result.push_back(rows.real("wall_time").value_or(0));
  return result;
} catch (const data_error&) {
  return {}; // a run can be resumed from its recording alone
}

/// Adds the writers of the CSV files other than metrics.csv. Returns the
/// observer that measures the nodes' availability, or null if the run has none.
const availability* add_csv_writers(const run_plan& plan,
                                    const std::filesystem::path& out,
                                    observers& all) {
  add_edges_csv(all, out / "edges.csv", plan.scenario.report_unit());
  if (plan.scenario.rounds_every > 0)
    add_rounds_csv(all, out / "rounds.csv", predicted_contraction(plan));
  const availability* availability_stats = nullptr;
  if (plan.membership != nullptr) {
    add_views_csv(all, out / "views.csv");
    if (!plan.training.has_idle_nodes) // an idle client misses no updates
      availability_stats
        = &all.add<availability>(plan.scenario.nodes, plan.membership->absent);
  }
  add_protocol_csv(all, out / "protocol.csv", plan.scenario.report_unit());
  return availability_stats;
}

/// Adds the writers of the final weights and of the checkpoints.
void add_weight_writers(const run_plan& plan, const report_options& options,
                        const output_directory& results, status_tracker& all) {
  const auto& out = options.out;
  auto run_metadata = data_metadata(plan);
  run_metadata["scenario"] = plan.scenario.name;
  add_split_metadata(run_metadata, plan);
  if (plan.facts.has_weights)
    all.watch(all.add<weight_files>(plan, out, run_metadata));
  if (intervals_of(plan).checkpoint > 0 || plan.scenario.checkpoint_best)
    all.add<checkpoint_files>(plan, out,
                              previous_results_directory(results, options),
                              /*is_fork=*/!options.caught_up, run_metadata);
}

/// Returns the step or round from which `resume` continues an interrupted run;
/// nothing if its recording has no usable run snapshot.
std::optional<int64_t>
resumed_step(const run_plan& plan, const std::filesystem::path& recording) try {
  if (auto saved = read_server_snapshot(recording.parent_path()))
    return step_in(saved->nodes.at(static_cast<size_t>(plan.scenario.nodes)));
  recording_file file{recording};
  auto position = last_run_snapshot_position(file, last_before_stop(file) + 1);
  if (!position)
    return std::nullopt;
  // With a server, only its steps measure the progress of the whole run.
  query steps{file, "SELECT max(node_step) FROM event WHERE sequence <= ? AND "
                    "destination >= ?"};
  steps.bind(*position).bind(plan.result.server.value_or(0));
  return steps.first_integer().value_or(0);
} catch (const error&) {
  return std::nullopt; // the run has already said why its recording failed
}

/// Says where `resume` will continue an interrupted run.
std::string describe_resumption(const run_plan& plan,
                                const std::filesystem::path& out) {
  auto command = "caps_runtime resume " + shell_quote(out.string());
  if (!plan.scenario.plugins.empty() || plan.scenario.sources->revision() > 0)
    command += " --trust"; // the run's code needs permission
  if (auto step = resumed_step(plan, out / "run.caps"))
    return fmt::format(
      "`{}` continues after {} {}", command,
      plan.training.unit == progress_unit::round ? "round" : "step", *step);
  if (has_privacy_ledger(plan))
    command += " --from-start";
  return fmt::format("the recording has no run snapshot, so `{}` would start "
                     "from the beginning",
                     command);
}

/// Prints the error of a failed run, and how to resume an interrupted one.
void explain_run_end(const run_plan& plan, const report_options& options,
                     const run_end& end, spdlog::logger& log) {
  auto was_canceled = end.code == exit_code::interrupted
                      && options.extra_observer != nullptr
                      && options.extra_observer->cancel_requested;
  if (end.code == exit_code::interrupted && exists(options.out / "run.caps")) {
    auto text = describe_resumption(plan, options.out);
    log.info("{}", text);
    if (!options.quiet && !was_canceled)
      print_diagnostic("note: {}\n", text);
  }
  // In a simulation with [privacy], the node has printed its error itself.
  auto is_printed = !has_privacy_ledger(plan) && end.text.starts_with("node ")
                    && end.text.ends_with(withheld_by_privacy);
  if (!end.text.empty() && !was_canceled && !is_printed)
    print_diagnostic("error: {}\n", end.text);
}

/// Adds the first abnormal value of a run that diverged or is degraded to the
/// summary, the log and the console.
void report_abnormal_value(const run_plan& plan, const run_settings& settings,
                           const report_options& options, const run_end& end,
                           summary& outcome, spdlog::logger& log) try {
  auto recording = options.out / "run.caps";
  auto has_diverged = end.code == exit_code::diverged;
  if (!records_events(plan.scenario.recording)) {
    if (has_diverged)
      print_diagnostic("To find the first abnormal value, repeat the run with "
                       "--record events.\n");
  } else if (auto value
             = first_abnormal_value(plan, settings, recording, end)) {
    outcome.add_field("first_abnormal_value", value->json(recording));
    auto text = value->text(recording);
    log.info("{}", text.substr(0, text.size() - 1));
    if (has_diverged)
      print_diagnostic("{}", text);
    else if (!options.quiet && !options.json)
      print("\n{}", text);
  }
} catch (const error& e) {
  log.warn("cannot find the first abnormal value: {}", message_of(e));
}

/// Writes the HTML report of a finished run, which needs Python. Errors are
/// logged and do not fail the run.
void write_report(const run_plan& plan, const run_settings& settings,
                  const report_options& options, spdlog::logger& log) {
  try {
    setup_phase progress{{nullptr, !options.quiet && !options.json}};
    report_data_options request;
    request.run = options.out;
    request.threads = settings.threads;
    auto data = report_data(request, plan, progress);
    for (const auto& remark : data["analysis"]["remarks"])
      log.warn("report: {}", remark.get<std::string>());
    progress.begin("writing the report");
    run_python_command("render-report", {options.out.string()},
                       json_line(data));
  } catch (const std::exception& e) {
    log.warn("cannot write the report: {}", message_of(e));
    print_diagnostic("warning: cannot write the report: {}\n", message_of(e));
  }
}

/// Adds the staleness data from a finished run's recording to its TensorBoard
/// event files. Errors are logged and do not fail the run.
void add_staleness(tensorboard_observer& to, const std::filesystem::path& out,
                   spdlog::logger& log) {
  try {
    to.add_staleness(staleness_in(out));
  } catch (const std::exception& e) {
    log.warn("cannot add staleness to the TensorBoard event files: {}",
             message_of(e));
  }
}

} // namespace

std::vector<std::string> all_warnings(const run_plan& plan,
                                      const report_options& options) {
  auto result = plan.findings.warnings;
  result.insert(result.end(), options.warnings.begin(), options.warnings.end());
  return result;
}

recording_part_paths plan_recording_parts(const run_plan& plan,
                                          size_t processes,
                                          const std::filesystem::path& out) {
  if (processes == 1 || !records_events(plan.scenario.recording))
    return {};
  return {out, random_secret(8)};
}

std::unique_ptr<recorder> make_part_recorder(const run_plan& plan,
                                             const launch_spec& spec) {
  if (spec.part.empty() || !plan.training.disclosures.allows(disclosure::trace))
    return nullptr;
  auto processes = spec.placement.processes();
  auto recorder_settings = recording_options(plan, processes);
  recorder_settings.file = spec.part;
  recorder_settings.part = part_descriptor(
    spec.run, spec.process, processes, spec.placement.nodes_of(spec.process));
  recorder_settings.nodes = spec.placement.nodes_of(spec.process);
  recorder_settings.resumes = spec.incarnation > 0;
  recorder_settings.start_time = spec.resume_time;
  // The parts are merged into one recording, so they share its budget.
  recorder_settings.budget /= static_cast<int64_t>(processes);
  recorder_settings.on_failure
    = [process = spec.process](const std::string& reason) {
        print_diagnostic(
          "process {}: error: recording stopped: {}; the run continues\n",
          process, reason);
      };
  return std::make_unique<recorder>(std::move(recorder_settings),
                                    recording_metadata_of(plan));
}

exit_code run_and_report(const run_plan& plan, const run_settings& settings,
                         const report_options& options,
                         const run_driver& execute) {
  const auto& out = options.out;
  // This refuses a scenario that cannot be saved, so it precedes all output.
  auto scenario_text
    = comment_on_changes(options.changes) + to_toml(plan.scenario);

  // Prepare the directory. Earlier results stay in a backup until
  // `output_committer` sees the nodes run, so a failed start loses nothing.
  load_held_out_samples(plan);
  if (options.force && !options.caught_up)
    check_inputs_remain(plan, out);
  output_directory results{out, options.force};
  auto has_ledger = has_privacy_ledger(plan);
  if (has_ledger)
    restrict_to_owner(out);
  // A resumed run writes these files only at its end. It keeps the earlier ones
  // until then, so that the directory has weights whenever the run is killed.
  if (options.caught_up) {
    results.carry(weight_file_names(plan));
    if (!has_ledger) // its epsilon would be too small
      results.carry({"summary.json"});
  }
  std::optional<server_snapshot_sink> server_snapshots;
  if (!plan.training.disclosures.allows(disclosure::trace)
      && plan.scenario.recording != "off") {
    server_snapshots.emplace(out, settings.from);
    results.claim({server_snapshot_name});
    if (settings.from != nullptr)
      results.carry({server_snapshot_name});
  }
  check_space_for_weights(plan, out);
  auto longer_runs = time_longer_runs(plan, settings, options);
  write_run_inputs(plan, settings, scenario_text, results);
  auto log = begin_run_log(settings, options, results);

  // `all` forwards each event to the observers, and derives the run's status.
  memory_meter memory;
  status_tracker all{plan};
  log_plan_warnings(plan, options, *log, all);
  if (auto text = describe_omitted_snapshots(plan, settings.processes))
    log->info("{}", *text);
  std::optional<privacy_report> privacy;
  if (plan.training.privacy != nullptr
      && !privacy.emplace(plan, settings.has_remote_hosts, all)
            .warning()
            .empty())
    all.warn(privacy->warning());
  all.add<directory_check>();
  all.add<source_writer>(results, *plan.scenario.sources);
  watch_run(plan, all);

  // Add one observer per output. They receive each event in this order.
  auto& committer = all.add<output_committer>(results, options, has_ledger);
  auto recording = add_recorder(plan, settings, options, log, all);
  committer.watch(recording);
  auto& metrics
    = all.add<metrics_csv>(out / "metrics.csv", declared_metrics(plan),
                           plan.scenario.report_unit(), options.on_row);
  auto resumes_from_snapshot = options.caught_up && settings.from != nullptr;
  if (resumes_from_snapshot)
    metrics.restore_wall_times(
      read_wall_times(results.earlier() / "metrics.csv"));
  auto availability_stats = add_csv_writers(plan, out, all);
  auto event_files = plan.scenario.report_tensorboard
                       ? &all.add<tensorboard_observer>(plan, out)
                       : nullptr;
  add_weight_writers(plan, options, results, all);
  const auto& rates = all.add<throughput>(plan, std::move(longer_runs));
  run_description description{.plan = plan,
                              .threads = settings.threads,
                              .processes = settings.processes,
                              .memory = memory,
                              .rates = rates,
                              .work = all.add<work_totals>(plan, rates),
                              .attendance = availability_stats,
                              .privacy = privacy ? &*privacy : nullptr,
                              .recording = recording};
  auto& outcome = all.add<summary>(out / "summary.json", description);
  auto clients
    = plan.scenario.evaluation_per_client || plan.training.has_idle_nodes
        ? &all.add<client_report>(plan, description.work)
        : nullptr;
  add_run_log(all, log, plan.scenario.report_unit());
  if (options.extra_observer != nullptr)
    all.add(options.extra_observer->make_observer(plan));
  console* terminal = nullptr;
  if (!options.quiet && !options.json) {
    terminal = &all.add<console>(description);
    if (resumes_from_snapshot)
      terminal->skip_restored_rows();
    if (settings.setup != nullptr)
      settings.setup->begin(""); // erases the stage that a terminal shows
    terminal->print_header(out);
    terminal->print(describe_directions(plan));
  }

  // A run that restores a snapshot or changes its protocol sees only some
  // fields.
  if (plan.training.projection && settings.from == nullptr
      && options.changes.empty())
    all.watch_field_sizes();

  // Train. With [privacy], events first pass `privacy`, which adds epsilon.
  run_services services{privacy ? static_cast<run_observer&>(*privacy) : all};
  // The head of a multi-process run has no nodes, but its coordinator and
  // evaluator are part of run snapshots.
  if (recording != nullptr && (recording->wants_events() || settings.parts))
    services.events = recording;
  if (server_snapshots)
    services.events = &*server_snapshots;
  auto end = all.assess(execute(services, memory));

  // Write the outputs that need the whole run.
  check_may_write();
  if (settings.parts && recording != nullptr)
    outcome.set_merged_recording(merge_run_parts(
      settings.parts, settings.processes, out / "run.caps",
      parse_recording_level(plan.scenario.recording), *log, options.quiet));
  committer.end(end);
  if (clients != nullptr && end.code == exit_code::success) {
    clients->evaluate(settings.threads);
    if (!clients->empty()) {
      write_file(out / "clients.csv", clients->csv());
      outcome.add_field("clients", clients->json());
    }
    if (terminal != nullptr)
      terminal->print(clients->text());
  }
  if (event_files != nullptr)
    add_staleness(*event_files, out, *log);
  explain_run_end(plan, options, end, *log);
  report_abnormal_value(plan, settings, options, end, outcome, *log);
  if (plan.scenario.report_html)
    write_report(plan, settings, options, *log);
  if (terminal != nullptr && end.code == exit_code::success)
    terminal->print(conclusion_text(*terminal, out, plan.scenario.report_html));
  if (options.json) {
    print_verbatim(outcome.json());
    flush_standard_output();
  }
  return end.code;
}

} // namespace caps
