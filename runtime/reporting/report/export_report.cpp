#include "runtime/reporting/report/export_report.hpp"

#include "runtime/os/interrupt.hpp"
#include "runtime/os/setup_phase.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/os/version.hpp"
#include "runtime/recording/format/printable.hpp"
#include "runtime/recording/replay/kernel_selection.hpp"
#include "runtime/recording/replay/recorded_plan.hpp"
#include "runtime/reporting/outputs/console.hpp"
#include "runtime/reporting/outputs/json_output.hpp"
#include "runtime/reporting/outputs/output_directory.hpp"
#include "runtime/reporting/report/final_metrics.hpp"
#include "runtime/reporting/report/png.hpp"
#include "runtime/reporting/report/report_builder.hpp"
#include "runtime/reporting/report/report_page.hpp"
#include "runtime/reporting/report/tensorboard_export.hpp"

#include <fmt/format.h>

namespace caps {

namespace {

namespace fs = std::filesystem;

/// An output file that has not been written yet.
struct result_file {
  fs::path path;
  std::string content;
};

/// Defaults to report.html in the run directory, or in the current directory
/// for several runs.
fs::path report_output_path(const report_export_options& options) {
  if (!options.out.empty())
    return options.out;
  if (options.input_runs.size() > 1)
    return "report.html";
  const auto& run = options.input_runs.front();
  return (fs::is_directory(run) ? run : run.parent_path()) / "report.html";
}

void check_can_overwrite(const fs::path& file, const char* option, bool force) {
  if (fs::is_directory(file))
    throw input_error(fmt::format("{} {}: is a directory, expected a file",
                                  option, file.string()));
  if (!force && fs::exists(file))
    throw input_error(fmt::format("{} {}: already exists; choose another path, "
                                  "or overwrite it with --force",
                                  option, file.string()));
}

std::optional<classified>
classified_models_of(const report_export_options& options) {
  if (options.classify.empty())
    return std::nullopt;
  return options.classify == "all"    ? classified::all
         : options.classify == "mean" ? classified::mean
                                      : classified::none;
}

std::vector<run_report> read_runs(const report_export_options& options,
                                  const components& known) {
  setup_phase setup{{&watch_interrupts(), !options.json}};
  std::vector<run_report> result;
  for (const auto& run : options.input_runs) {
    report_settings how;
    how.classify = classified_models_of(options);
    how.threads = options.thread_count();
    how.setup = &setup;
    result.push_back(make_report(run, known, how));
  }
  setup.end();
  return result;
}

std::vector<result_file> exported_files(const std::vector<run_report>& all,
                                        const report_export_options& options) {
  std::vector<result_file> result;
  if (!options.charts.empty())
    for (auto& x : report_figures(all)) {
      if (options.png)
        result.push_back({options.charts / (x.name + ".png"), png_of(x.svg)});
      result.push_back({options.charts / (x.name + ".svg"), std::move(x.svg)});
    }
  if (!options.tables.empty())
    for (const auto& x : tables_of(all)) {
      result.push_back({options.tables / (x.file() + ".csv"), x.csv()});
      result.push_back({options.tables / (x.file() + ".md"), x.markdown()});
      result.push_back({options.tables / (x.file() + ".tex"), x.latex()});
    }
  return result;
}

json_object report_json(const classified_model& x) {
  auto mean = mean_class_metrics(x.counts, false);
  return {{"parameters", x.name},
          {"samples", x.counts.total()},
          {"correct", x.counts.correct()},
          {"precision", json_number(mean.precision)},
          {"recall", json_number(mean.recall)},
          {"f1", json_number(mean.f1)}};
}

json_object report_json(const run_report& x) {
  auto figures = final_metrics_of(x.run);
  auto models = json_object::array();
  for (const auto& model : x.classified)
    models.push_back(report_json(model));
  json_object result{
    {"name", x.run.name},
    {"source", x.run.source.string()},
    {"status", x.run.ended ? json_object(x.run.status) : json_object(nullptr)},
    {"warnings", x.run.warnings},
    {"problem",
     x.run.problem.empty() ? json_object(nullptr) : json_object(x.run.problem)},
    {"test_loss", json_number(figures.metrics.test.mean().get(loss_metric))},
    {"train_loss", json_number(figures.metrics.train.mean().get(loss_metric))},
    {"consensus_distance", json_number(figures.consensus_distance)},
    {"bytes_sent", figures.bytes_sent},
    {unit_plural(x.run.unit), figures.length},
    {"virtual_seconds", figures.seconds},
    {"classification", models},
    {"time_breakdown", breakdown_json(x.times)},
    {"remarks", x.remarks}};
  for (const auto& [key, value] : figures.metrics.fields(x.run.selection))
    result[key] = json_number(value);
  return result;
}

void print_export_summary(const std::vector<run_report>& all,
                          const fs::path& page, size_t bytes,
                          const std::vector<result_file>& files,
                          const report_export_options& options) {
  if (options.json) {
    auto runs = json_object::array();
    for (const auto& x : all)
      runs.push_back(report_json(x));
    auto others = json_object::array();
    for (const auto& x : files)
      others.push_back(x.path.string());
    print_json({{"report", page.string()},
                {"bytes", bytes},
                {"files", others},
                {"event_files", options.tensorboard.empty()
                                  ? json_object(nullptr)
                                  : json_object(options.tensorboard.string())},
                {"runs", runs}});
    return;
  }
  for (const auto& x : all) {
    for (const auto& remark : x.remarks)
      print_diagnostic("warning: {}: {}\n", x.run.source.string(), remark);
    if (!x.run.problem.empty())
      print_diagnostic("warning: {}: {}\n", x.run.source.string(),
                       x.run.problem);
  }
  print("{}: {} run{}, {}\n", page.string(), all.size(),
        all.size() == 1 ? "" : "s", human_bytes(static_cast<double>(bytes)));
  for (const auto& x : all)
    if (!x.times.links.empty())
      print("{}: {}\n", x.run.source.string(),
            printable(bottleneck_text(x.times)));
  if (!options.charts.empty())
    print("figures in {}\n", options.charts.string());
  if (!options.tables.empty())
    print("tables in {}\n", options.tables.string());
  if (!options.tensorboard.empty())
    print("event files in {}\n", options.tensorboard.string());
  flush_standard_output();
}

} // namespace

exit_code export_report(const report_export_options& options,
                        const components& known) {
  auto page = report_output_path(options);
  check_can_overwrite(page, "--out", options.force);
  // The CPU kernels affect the predicted class of borderline samples.
  select_kernels_for_run(options.input_runs.front());
  auto all = read_runs(options, known);
  auto files = exported_files(all, options);
  for (const auto& x : files)
    check_can_overwrite(
      x.path, x.path.parent_path() == options.charts ? "--charts" : "--tables",
      options.force);
  std::optional<output_directory> events;
  if (!options.tensorboard.empty())
    events.emplace(options.tensorboard, options.force, "--tensorboard");
  if (page.has_parent_path())
    ensure_directory(page.parent_path());
  for (const auto& folder : {options.charts, options.tables})
    if (!folder.empty())
      ensure_directory(folder);
  auto text = report_page(all, version_text());
  write_file(page, text);
  for (const auto& x : files)
    write_file(x.path, x.content);
  if (page.filename() == "report.html")
    add_to_manifest(page.parent_path(), "report.html");
  if (events) {
    export_tensorboard(all, *events);
    events->keep();
  }
  print_export_summary(all, page, text.size(), files, options);
  return exit_code::success;
}

} // namespace caps
