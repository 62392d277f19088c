#include "runtime/reporting/report/report_page.hpp"

#include "runtime/reporting/report/final_metrics.hpp"
#include "runtime/reporting/report/markup.hpp"
#include "runtime/reporting/report/page_sections.hpp"
#include "runtime/reporting/report/page_template.hpp"
#include "runtime/reporting/report/scenario_differences.hpp"
#include "runtime/reporting/report/time_section.hpp"

#include <fmt/format.h>

namespace caps {

namespace {

/// Renders all sections of one run; element IDs start with `prefix`.
std::string render_run_sections(const run_report& x,
                                const std::string& prefix) {
  return joined(
    {{prefix + "results", "Results",
      headline_metrics(x.run) + titled_table(node_table(x.run))},
     {prefix + "curves", "Curves", chart_grid(x.curves, x.staleness)},
     {prefix + "time", "Time breakdown", time_section(x.times)},
     {prefix + "graph", "Graph", graph_section(x.graph)},
     {prefix + "classes", "Classification", classification_section(x)},
     {prefix + "views", "Membership", views_section(x.run)},
     {prefix + "scenario", "Scenario", scenario_section(x.run)},
     {prefix + "repeat", "Reproducibility", reproduction_section(x.run)}});
}

std::string render_comparison_sections(const std::vector<run_report>& all) {
  auto runs = runs_of(all);
  auto names = names_of(runs);
  auto differences = scenario_differences(runs);
  std::string single;
  for (size_t i = 0; i < all.size(); ++i)
    single
      += fmt::format("<details class=\"run\"><summary>{}</summary>\n<p "
                     "class=\"subtitle\">{}</p>\n{}</details>\n",
                     escaped(names[i]), escaped(subtitle_of(runs[i])),
                     render_run_sections(all[i], fmt::format("run{}-", i + 1)));
  return joined({{"results", "Results", final_table(runs).html()},
                 {"differences", "Scenario differences",
                  differences.empty() ? "<p>The scenarios are identical.</p>\n"
                                      : differences.html()},
                 {"curves", "Curves",
                  "<p class=\"quiet\">Lines show the mean over nodes, shaded "
                  "bands the minimum and maximum.</p>\n"
                    + chart_grid(overlays_of(all))},
                 {"runs", "Individual runs", single}});
}

} // namespace

std::string report_page(const std::vector<run_report>& all,
                        const std::string& made_by) {
  auto single = all.size() == 1;
  auto title = single ? all[0].run.name
                      : fmt::format("Comparison of {} runs", all.size());
  std::string warnings;
  for (const auto& x : all)
    warnings += warnings_of(x);
  auto content = single ? render_run_sections(all[0], "")
                        : render_comparison_sections(all);
  return render_html_page(title, single ? subtitle_of(all[0].run) : "",
                          warnings + content, made_by);
}

} // namespace caps
