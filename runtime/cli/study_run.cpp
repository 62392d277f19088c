#include "runtime/cli/study_run.hpp"

#include "models/file_text.hpp"
#include "runtime/analysis/csv_reader.hpp"
#include "runtime/analysis/finished_run.hpp"
#include "runtime/analysis/target_cost.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

namespace caps {

namespace {

/// Nothing for a file of another key, or none.
learning_curve read_values(const std::filesystem::path& file,
                           const std::string& key) {
  learning_curve result;
  if (!std::filesystem::exists(file))
    return result;
  try {
    csv_reader lines{file, {"epoch", key}};
    while (lines.next())
      if (auto value = lines.real(key))
        result[lines.integer("epoch")] = *value;
  } catch (const data_error&) {
    return {}; // they come again with the run
  }
  return result;
}

/// What the study shows of a run besides its value.
std::vector<std::optional<double>>
read_figures(const study& of, const std::filesystem::path& folder,
             const nlohmann::json& summary) {
  std::optional<target_cost> cost;
  if (of.target > 0)
    cost = cost_of_target(read_run_folder(folder).rows, of.target);
  std::vector<std::optional<double>> result;
  for (const auto& x : of.also) {
    auto& to = result.emplace_back();
    if (x.value == "seconds_to_target")
      to = cost ? std::optional{cost->seconds} : std::nullopt;
    else if (x.value == "bytes_to_target")
      to = cost ? std::optional{cost->bytes} : std::nullopt;
    else if (auto found = summary.find(x.value);
             found != summary.end() && found->is_number())
      to = found->get<double>();
  }
  return result;
}

} // namespace

std::optional<study_outcome> read_outcome(const study& of,
                                          const std::filesystem::path& folder) {
  auto summary = nlohmann::json::parse(text_of_file(folder / "summary.json"),
                                       nullptr, false);
  if (summary.is_discarded())
    return std::nullopt;
  study_outcome result;
  result.code = static_cast<exit_code>(summary.value("exit_code", 1));
  result.wall_seconds = summary.value("wall_seconds", 0.0);
  result.degraded = summary.value("status", "") == "degraded";
  result.warnings = summary.value("warnings", std::vector<std::string>{});
  result.diverged = result.code == exit_code::diverged;
  if (result.code != exit_code::success) {
    result.failure = summary.value("error", "");
    return result;
  }
  auto value = summary.find(of.value);
  if (value == summary.end() || !value->is_number())
    throw input_error(fmt::format("{}: there is no number '{}' in the summary "
                                  "of a run; see {}",
                                  of.name, of.value,
                                  (folder / "summary.json").string()));
  result.value = value->get<double>();
  result.also = read_figures(of, folder, summary);
  return result;
}

void read_results(const study& of, study_run& run) {
  if (text_of_file(run.out / "scenario.toml") != run.scenario)
    return;
  auto found = read_outcome(of, run.out);
  if (run.table->searches)
    run.values = read_values(run.out / values_name, of.value);
  if (found && found->is_final()) {
    // Whoever is compared needs a value for each epoch.
    auto is_known
      = !run.values.empty() && run.values.rbegin()->first >= run.epochs;
    if (!run.table->stopping || found->diverged || is_known)
      run.outcome = found;
    return;
  }
  auto was_cut_off = found ? found->code == exit_code::interrupted
                           : !std::filesystem::exists(run.out / "summary.json");
  run.begun = was_cut_off && run.has_events
              && std::filesystem::exists(run.out / "run.caps");
}

} // namespace caps
