// Converts the results of earlier runs to TensorBoard event files, for
// `caps_runtime report --tensorboard`. A run that writes such files itself uses
// only `staleness_in`, after it has ended.

#include "runtime/reporting/report/tensorboard_export.hpp"

#include "runtime/reporting/outputs/output_directory.hpp"
#include "runtime/reporting/report/event_statistics.hpp"
#include "runtime/reporting/report/run_reader.hpp"
#include "runtime/reporting/tensorboard/tensorboard_session.hpp"

#include <fmt/format.h>
#include <time.h>

#include <algorithm>
#include <chrono>
#include <set>
#include <string>
#include <utility>

namespace caps {

namespace {

namespace fs = std::filesystem;

struct exported_run {
  finished_run run;
  /// Message count by staleness.
  std::map<int64_t, int64_t> staleness;

  metric_aggregate final_values() const {
    return run.metrics().final_values(run.excluded_nodes);
  }
};

exported_run with_staleness(const run_reader& reader) {
  return {reader.run(), staleness_counts(reader.run(), reader.recording())};
}

exported_run read_exported_run(const fs::path& source) {
  try {
    return with_staleness(run_reader{source});
  } catch (const error&) {
    if (!fs::is_directory(source))
      throw;
    // The CSV files suffice. The report tells the user of the unreadable
    // recording.
    return with_staleness(run_reader::without_recording(source));
  }
}

/// Returns the start of a run in Unix seconds, from its recording or else from
/// the scenario's modification time.
double start_of(const finished_run& run) {
  tm parts{};
  if (auto end = strptime(run.started.c_str(), "%Y-%m-%dT%H:%M:%SZ", &parts);
      end != nullptr && *end == '\0')
    return static_cast<double>(timegm(&parts));
  auto file
    = fs::is_directory(run.source) ? run.source / "scenario.toml" : run.source;
  std::error_code gone;
  auto written = fs::last_write_time(file, gone);
  if (gone)
    return 0;
  return std::chrono::duration<double>(
           std::chrono::file_clock::to_sys(written).time_since_epoch())
    .count();
}

/// Returns the name of the run directory.
std::string folder_name_of(const finished_run& run) {
  auto path = fs::weakly_canonical(run.source);
  if (!fs::is_directory(path))
    path = path.parent_path();
  return path.has_filename() ? path.filename().string() : "run";
}

/// Describes a run for its event files. `target_note` tells which values are
/// scaled up to a larger, simulated model.
tensorboard_run_info event_run_of(const finished_run& run) {
  return {.settings = hyperparameters_of(run.scenario, run.source.string()),
          .roles = run.outline.roles,
          .started = start_of(run),
          .unit = run.unit,
          .target_note = run.outline.target_note};
}

/// Regroups protocol metrics into one event per node and evaluation.
std::vector<protocol_metrics_row> numbers_of(const finished_run& run) {
  std::vector<protocol_metrics_row> result;
  std::map<std::pair<node_id, int64_t>, size_t> places;
  for (const auto& number : run.numbers) {
    auto [place, is_new]
      = places.try_emplace({number.node, number.position}, result.size());
    if (is_new)
      result.push_back({number.node, number.step, number.time, {}});
    result[place->second].values.push_back(
      {number.name, number.subject, number.bin, number.value});
  }
  return result;
}

void export_run(const exported_run& exported, tensorboard_run_info run_info,
                const fs::path& folder) {
  const auto& run = exported.run;
  auto last = run_info.started + exported.final_values().time;
  auto ended = run.wall_seconds ? run_info.started + *run.wall_seconds : last;
  tensorboard_session to{folder, std::move(run_info)};
  for (const auto& row : run.rows)
    to.add(row);
  for (const auto& row : run.rounds)
    to.add(row);
  for (const auto& row : numbers_of(run))
    to.add(row);
  to.write_means();
  to.add_staleness(exported.staleness);
  if (run.ended)
    to.end(run.problem.empty(), ended);
}

} // namespace

exit_code export_tensorboard(const tensorboard_export_options& options) {
  std::vector<exported_run> all;
  for (const auto& source : options.input_runs)
    all.push_back(read_exported_run(source));
  output_directory to{options.out, options.force, "--tensorboard"};
  // All runs share one HParams table, so write the union of their columns at
  // the top level.
  std::vector<tensorboard_run_info> runs;
  std::vector<hyperparameters> sessions;
  metric_names test_metrics;
  for (const auto& exported : all) {
    runs.push_back(event_run_of(exported.run));
    sessions.push_back(runs.back().settings);
    test_metrics.merge(
      exported.final_values().metrics(csv_columns::test).names());
  }
  auto started
    = std::ranges::min(runs, {}, &tensorboard_run_info::started).started;
  auto columns = event_file_name(started);
  to.claim({columns});
  event_file{to.path() / columns, started}.append_plugin(
    {started, 0}, experiment_value(sessions, test_metrics, started));
  // Give each run a subdirectory, with a number if its name is taken.
  std::set<std::string> names;
  for (size_t i = 0; i < all.size(); ++i) {
    auto name = folder_name_of(all[i].run);
    for (auto suffix = 2; !names.insert(name).second; ++suffix)
      name = fmt::format("{}-{}", folder_name_of(all[i].run), suffix);
    to.claim({name});
    export_run(all[i], std::move(runs[i]), to.path() / name);
  }
  to.commit();
  return exit_code::success;
}

std::map<int64_t, int64_t> staleness_in(const fs::path& folder) {
  return with_staleness(run_reader{folder}).staleness;
}

} // namespace caps
