#include "runtime/experiments/study/study_run.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/file_text.hpp"
#include "runtime/recording/format/recording_file.hpp"
#include "runtime/reporting/outputs/output_directory.hpp"
#include "runtime/reporting/report/csv_reader.hpp"
#include "runtime/reporting/report/final_metrics.hpp"
#include "runtime/reporting/report/run_reader.hpp"
#include "runtime/reporting/report/run_summary.hpp"
#include "runtime/reporting/report/target_cost.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace caps {

namespace {

/// Whether the directory has a recording of exactly the run's scenario. Any
/// other could name code that the study does not, and resuming would run it.
bool has_own_recording(const study_run& run) {
  // Resuming would first replace the recording by that of a backup directory.
  auto expected = result_file_names(0);
  for (const auto& x : std::filesystem::directory_iterator{run.out})
    if (x.is_directory()
        && std::ranges::count(expected, x.path().filename().string()) == 0)
      return false;
  try {
    return recording_file{run.out / "run.caps"}.meta("scenario")
           == run.scenario;
  } catch (const error&) {
    return false;
  }
}

/// Returns an empty curve if the file is missing or holds another metric.
learning_curve read_values(const std::filesystem::path& file,
                           progress_unit unit, const std::string& key) {
  learning_curve result;
  if (!std::filesystem::exists(file))
    return result;
  try {
    csv_reader lines{file, {position_key(unit), key}};
    while (lines.next())
      if (auto value = lines.real(key))
        result[lines.integer(position_key(unit))] = *value;
  } catch (const data_error&) {
    return {}; // the run will recompute them
  }
  return result;
}

/// Returns a run's secondary metrics.
std::vector<std::optional<double>>
read_secondary_metrics(const study& of, const std::filesystem::path& folder,
                       const run_summary& summary) {
  std::optional<target_cost> cost;
  if (of.target)
    cost
      = cost_of_target(cost_rows(run_reader::without_recording(folder).run()),
                       *of.target, of.objective);
  std::vector<std::optional<double>> result;
  for (const auto& x : of.secondary_metrics) {
    auto& to = result.emplace_back();
    if (x.name == "seconds_to_target")
      to = cost ? std::optional{cost->seconds} : std::nullopt;
    else if (x.name == "bytes_to_target")
      to = cost ? std::optional{cost->bytes} : std::nullopt;
    else
      to = summary.number(x.name);
  }
  return result;
}

/// Whether a run measured the field `key`. Its summary cannot tell, because
/// JSON has only null for both missing and non-finite values.
bool was_measured(const std::filesystem::path& folder, const std::string& key) {
  auto run = run_reader::without_recording(folder).run();
  return final_metrics_of(run).metrics.field(key, run.selection).has_value();
}

} // namespace

std::optional<study_outcome> read_outcome(const study& of,
                                          const std::filesystem::path& folder) {
  std::optional<run_summary> summary;
  try {
    summary = read_run_summary(folder);
  } catch (const data_error&) {
    // The study repeats the run.
  }
  if (!summary)
    return std::nullopt;
  study_outcome result;
  result.code = summary->end.code;
  result.wall_seconds = summary->wall_seconds;
  result.degraded = summary->end.degraded;
  result.warnings = summary->end.warnings;
  result.diverged = result.code == exit_code::diverged;
  if (result.code != exit_code::success) {
    result.failure = summary->end.text;
    return result;
  }
  result.value = summary->number(of.metric);
  if (!result.value && was_measured(folder, of.metric)) {
    result.diverged = true;
    result.failure = of.metric + " is not finite";
    return result;
  }
  if (!result.value)
    throw input_error(
      fmt::format("{}: the run summary has no numeric field '{}'; see {}",
                  of.name, of.metric, (folder / "summary.json").string()));
  result.secondary_metrics = read_secondary_metrics(of, folder, *summary);
  return result;
}

void read_results(const study& of, study_run& run) {
  if (text_of_file(run.out / "scenario.toml") != run.scenario)
    return;
  auto found = read_outcome(of, run.out);
  if (run.table->is_search)
    run.values = read_values(run.out / values_name, run.unit, of.metric);
  if (found && found->is_final()) {
    // Early stopping needs a value for every position.
    auto is_known
      = !run.values.empty() && run.values.rbegin()->first >= run.length;
    if (!run.table->stopping || found->diverged || is_known)
      run.outcome = found;
    return;
  }
  auto is_incomplete = found
                         ? found->code == exit_code::interrupted
                         : !std::filesystem::exists(run.out / "summary.json");
  run.begun = is_incomplete && run.has_events && has_own_recording(run);
}

} // namespace caps
