#include "runtime/experiments/study/compare_scenarios.hpp"

#include "runtime/engine/key_checks.hpp"
#include "runtime/engine/metric_probe.hpp"
#include "runtime/engine/plan.hpp"
#include "runtime/experiments/study/study_executor.hpp"
#include "runtime/experiments/study/study_tables.hpp"
#include "runtime/os/interrupt.hpp"
#include "runtime/os/setup_phase.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/recording/replay/kernel_selection.hpp"
#include "runtime/reporting/outputs/console.hpp"
#include "runtime/reporting/outputs/json_output.hpp"
#include "runtime/reporting/outputs/metric_format.hpp"
#include "runtime/reporting/outputs/output_directory.hpp"
#include "runtime/reporting/outputs/sample.hpp"
#include "runtime/reporting/outputs/stopwatch.hpp"
#include "runtime/reporting/report/final_metrics.hpp"
#include "runtime/scenario/reader.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <cstdio>
#include <functional>
#include <optional>
#include <set>
#include <string>

namespace caps {

namespace {

struct compared_metric {
  std::string summary_key;
  std::string json_key;
  std::string title;
  std::function<std::string(const sample&)> format;
};

auto format_scaled(double scale, int digits) {
  return [=](const sample& x) { return x.text(scale, digits); };
}

std::string format_mean_bytes(const sample& x) {
  return x.empty() ? "-" : human_bytes(x.mean());
}

std::vector<compared_metric> compared_metrics(const metric_names& primary,
                                              const metric_names& tested) {
  std::vector<compared_metric> result;
  for (const auto& x : result_columns(primary, tested))
    if (metric_format format{x.metric}; !x.field.starts_with("mean_model_"))
      result.push_back({x.field, x.header.key, x.header.title,
                        format_scaled(format.scale, format.digits)});
  auto add = [&](const char* key, const char* title, auto format) {
    result.push_back({key, key, title, format});
  };
  add("consensus_distance", "consensus distance", format_scaled(1, 4));
  add("bytes_sent", "sent", format_mean_bytes);
  add("virtual_seconds", "virtual s", format_scaled(1, 1));
  add("wall_seconds", "wall s", format_scaled(1, 1));
  return result;
}

/// Returns `name`, with a numeric suffix if it is already in use.
std::string unused_name(const std::string& name, std::set<std::string>& used) {
  auto result = name;
  for (int i = 2; !used.insert(result).second; ++i)
    result = fmt::format("{}-{}", name, i);
  return result;
}

struct comparison_plan {
  study definition;
  std::vector<compared_metric> columns;
  /// By row.
  std::vector<int64_t> first_seeds;
};

/// Validates all scenarios up front instead of failing hours later.
comparison_plan plan_comparison(const compare_options& options,
                                const components& known) {
  comparison_plan result;
  // Every run must have the study's metric, whatever its task.
  result.definition.metric = "wall_seconds";
  auto& table = result.definition.tables.emplace_back();
  table.columns.emplace_back();

  setup_phase setup{{&watch_interrupts(), !options.quiet}};
  shared_kernels kernels;
  std::set<std::string> names, warnings;
  metric_names primary, tested;
  for (const auto& file : options.scenarios) {
    setup.begin("reading the scenarios");
    auto loaded = load_scenario(file, options.settings, known);
    kernels.select_for(loaded.content, file.string());
    reject_overridden_keys(loaded);
    auto name = unused_name(loaded.content.name, names);
    table.rows.push_back({name, {}});
    table.cells.push_back({name, {}, {}, file});
    result.first_seeds.push_back(loaded.content.seed);
    auto plan = make_plan(std::move(loaded), &setup);
    warnings.insert(plan.warnings.begin(), plan.warnings.end());
    check_primary_metric(plan);
    auto available = probe_metrics(plan);
    primary.insert(plan.content.evaluation_metric.primary(available).name);
    tested.merge(available);
  }
  setup.end();
  result.columns = compared_metrics(primary, tested);
  for (const auto& x : result.columns)
    result.definition.secondary_metrics.push_back({x.summary_key, x.title});
  for (const auto& x : warnings)
    print_diagnostic("warning: {}\n", x);
  return result;
}

std::string comparison_header(const std::vector<compared_metric>& columns) {
  std::string titles = "| scenario |";
  std::string rule = "|---|";
  for (const auto& x : columns) {
    titles += fmt::format(" {} |", x.title);
    rule += "---|";
  }
  return fmt::format("{}\n{}\n", titles, rule);
}

std::string comparison_row(const std::vector<compared_metric>& columns,
                           const study_cell& cell, const cell_result& x) {
  auto result = "| " + cell.name;
  if (x.degraded > 0)
    result += fmt::format(" ({} degraded)", x.degraded);
  for (size_t i = 0; i < columns.size(); ++i)
    result += " | " + columns[i].format(x.secondary_metrics[i]);
  return fmt::format("{} |{}\n", result,
                     x.last_error.empty() ? "" : " failed: " + x.last_error);
}

json_object comparison_json(const std::vector<compared_metric>& columns,
                            const study_cell& cell, const cell_result& x) {
  json_object result{{"name", cell.name}, {"scenario", cell.scenario.string()}};
  for (size_t i = 0; i < columns.size(); ++i)
    result[columns[i].json_key] = json_sample(x.secondary_metrics[i]);
  result["degraded"] = x.degraded;
  result["error"]
    = x.last_error.empty() ? json_object(nullptr) : json_object(x.last_error);
  return result;
}

} // namespace

exit_code compare_scenarios(const compare_options& options,
                            const components& known) {
  const auto& interrupted = watch_interrupts();
  auto plan = plan_comparison(options, known);
  const auto& table = plan.definition.tables.front();
  study_options shared;
  shared.settings = options.settings;
  shared.threads = options.threads;
  study_executor executor{plan.definition, shared, known};
  study_tables results{plan.definition};

  auto out
    = options.out.empty() ? default_output_directory("compare") : options.out;
  output_directory folder{out, options.force};
  folder.claim({"table.md"});
  stopwatch elapsed;
  std::string markdown;
  auto append = [&](const std::string& text) {
    markdown += text;
    if (!options.json) {
      print_text(text);
      std::fflush(stdout);
    }
  };
  append(comparison_header(plan.columns));
  auto rows = json_object::array();
  auto code = exit_code::success;
  for (size_t row = 0; row < table.rows.size(); ++row) {
    const auto& cell = table.cell(row, 0);
    for (int64_t i = 0; i < options.seeds && !interrupted; ++i) {
      study_run run;
      run.table = &table;
      run.cell = &cell;
      run.seed = plan.first_seeds[row] + i;
      run.out = checked_subdirectory(
        out, fmt::format("{}-seed{}", cell.name, run.seed));
      folder.claim({run.out.filename().string()});
      executor.make(run, 0);
      // A run that failed to start must not replace the earlier results.
      if (std::filesystem::exists(run.out / "summary.json"))
        folder.keep();
      else if (run.outcome)
        throw error(run.outcome->failure, run.outcome->code);
      if (!run.outcome)
        break; // interrupted
      results.add(cell, *run.outcome);
      if (run.outcome->code != exit_code::success)
        code = run.outcome->code;
    }
    if (auto x = results.find(cell)) {
      append(comparison_row(plan.columns, cell, *x));
      rows.push_back(comparison_json(plan.columns, cell, *x));
    }
  }
  write_file(out / "table.md", markdown);
  if (interrupted)
    code = exit_code::interrupted;
  if (options.json)
    print_json({{"folder", out.string()},
                {"exit_code", static_cast<int>(code)},
                {"wall_seconds", elapsed.seconds()},
                {"scenarios", rows}});
  else
    print("\n{} in total; runs and table.md in {}\n",
          human_seconds(elapsed.seconds()), out.string());
  return code;
}

} // namespace caps
