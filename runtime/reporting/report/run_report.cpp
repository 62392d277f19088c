#include "runtime/reporting/report/run_report.hpp"

#include "runtime/reporting/report/confusion_figure.hpp"
#include "runtime/reporting/report/final_metrics.hpp"
#include "runtime/reporting/report/run_curves.hpp"
#include "runtime/reporting/report/scenario_differences.hpp"
#include "runtime/reporting/report/time_section.hpp"

#include <fmt/format.h>

namespace caps {

namespace {

/// Returns the file name prefix of run `i` in a comparison.
std::string prefix_of(const std::vector<run_report>& all, size_t i) {
  return all.size() == 1 ? "" : fmt::format("run{}_", i + 1);
}

} // namespace

std::vector<finished_run> runs_of(const std::vector<run_report>& all) {
  std::vector<finished_run> result;
  for (const auto& x : all)
    result.push_back(x.run);
  return result;
}

std::vector<line_chart> overlays_of(const std::vector<run_report>& all) {
  if (all.size() < 2)
    return {};
  return overlaid_curves(runs_of(all));
}

std::vector<figure_file> report_figures(const std::vector<run_report>& all) {
  std::vector<figure_file> result;
  for (const auto& x : overlays_of(all))
    result.push_back({x.file, x.svg(figure_target::file)});
  for (size_t i = 0; i < all.size(); ++i) {
    const auto& x = all[i];
    auto add = [&](const std::string& name, std::string svg) {
      result.push_back({prefix_of(all, i) + name, std::move(svg)});
    };
    for (const auto& chart : x.curves)
      add(chart.file, chart.svg(figure_target::file));
    if (x.staleness)
      add(x.staleness->file, x.staleness->svg(figure_target::file));
    if (!x.times.nodes.empty())
      add("time", time_figure(x.times, figure_target::file));
    if (x.graph.diagram)
      add(x.graph.diagram->file, x.graph.diagram->svg(figure_target::file));
    for (const auto& model : x.classified)
      add(model.node ? fmt::format("confusion_{}", *model.node)
                     : "confusion_mean",
          confusion_svg(model.counts, model.class_names,
                        "Confusion matrix: " + model.name,
                        figure_target::file));
  }
  return result;
}

std::vector<report_table> tables_of(const std::vector<run_report>& all) {
  std::vector<report_table> result{final_table(runs_of(all))};
  if (all.size() > 1)
    result.push_back(scenario_differences(runs_of(all)));
  for (size_t i = 0; i < all.size(); ++i) {
    const auto& x = all[i];
    auto add = [&](const report_table& table, const std::string& suffix = "") {
      if (!table.empty())
        result.push_back(
          table.with_file_name(prefix_of(all, i) + table.file() + suffix));
    };
    add(node_table(x.run));
    add(time_table(x.times));
    add(link_table_of(x.times));
    add(x.graph.edges);
    if (x.classified.empty())
      continue;
    add(model_table(x.classified));
    add(confusion_table(x.classified));
    for (const auto& model : x.classified)
      add(classification_table(model.counts, model.class_names),
          model.node ? fmt::format("_{}", *model.node) : "_mean");
  }
  return result;
}

} // namespace caps
