#include "runtime/experiments/study/study_page.hpp"

#include "runtime/experiments/study/study_charts.hpp"
#include "runtime/os/version.hpp"
#include "runtime/reporting/report/markup.hpp"
#include "runtime/reporting/report/page_sections.hpp"
#include "runtime/reporting/report/page_template.hpp"
#include "runtime/reporting/report/report_table.hpp"
#include "runtime/reporting/report/run_curves.hpp"
#include "runtime/reporting/report/run_reader.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <optional>
#include <span>
#include <vector>

namespace caps {

namespace {

std::string html_of(const formatted_study_table& x) {
  std::vector<report_column> columns{{"", "row"}};
  for (const auto& name : x.columns)
    columns.push_back({name, name});
  report_table result{"study", x.title, columns};
  for (const auto& row : x.rows) {
    std::vector<report_cell> cells{cell_of(row.name)};
    for (const auto& text : row.cells)
      cells.push_back(cell_of(text));
    result.add(std::move(cells));
  }
  return result.html();
}

/// Returns a run's results, if they are readable.
std::optional<finished_run> read_run(const study_run& x) {
  if (!x.is_over())
    return std::nullopt;
  try {
    return run_reader::without_recording(x.out).run();
  } catch (const data_error&) {
    return std::nullopt;
  }
}

/// Whether any line has more than its final point.
bool has_multiple_points(const line_chart& x) {
  return std::ranges::any_of(
    x.lines, [](const chart_line& line) { return line.points.size() > 1; });
}

/// Adds overlaid curves of a test metric by position, time and bytes sent.
void add_curves(const std::string& metric, const std::string& column,
                std::span<const finished_run> runs,
                std::vector<line_chart>& to) {
  for (auto& x : overlaid_test_curves(runs, metric))
    if (has_multiple_points(x)) {
      if (!column.empty())
        x.title = fmt::format("{}: {}", column, x.title);
      to.push_back(std::move(x));
    }
}

/// Renders the curves, with at most as many runs per figure as the palette has
/// colors.
std::string curves_of(const std::string& metric, const study_table& table,
                      const std::vector<size_t>& rows,
                      const std::deque<study_run>& runs) {
  std::vector<line_chart> charts;
  for (size_t column = 0; column < table.columns.size(); ++column) {
    std::vector<finished_run> shown;
    auto draw = [&] {
      auto is_single = table.columns.size() == 1;
      add_curves(metric, is_single ? "" : table.columns[column].name, shown,
                 charts);
      shown.clear();
    };
    for (auto row : rows) {
      // A cell's first run uses the first seed.
      auto run
        = std::ranges::find(runs, &table.cell(row, column), &study_run::cell);
      auto found = run != runs.end() ? read_run(*run) : std::nullopt;
      if (!found)
        continue;
      found->name = table.rows[row].name;
      shown.push_back(std::move(*found));
      if (shown.size() == palette_size)
        draw();
    }
    if (!shown.empty())
      draw();
  }
  return charts.empty() ? "" : chart_grid(charts);
}

} // namespace

std::string study_page(const study& of, const study_tables& results,
                       const std::deque<study_run>& runs) {
  std::vector<page_section> parts;
  for (const auto& table : of.tables) {
    std::string content;
    std::vector<std::string> figures;
    for (const auto& x : study_charts(of, results, table))
      figures.push_back(x.svg(figure_target::page));
    if (!figures.empty())
      content += figure_grid({figures.front()});
    for (const auto& text : results.findings(table))
      content += "<p>" + escaped(text) + "</p>\n";
    auto primary = results.shown(table).front();
    for (const auto& text : primary.warnings)
      content += "<p class=\"remark\">" + escaped(text) + "</p>\n";
    content
      += fmt::format("<details{}><summary>Table of {}</summary>{}</details>\n"
                     "<p class=\"quiet\">All metrics: {}/results.csv</p>\n",
                     figures.empty() ? " open=\"\"" : "", escaped(of.metric),
                     html_of(primary), escaped(table.folder()));
    if (figures.size() > 1)
      content += figure_grid({figures.begin() + 1, figures.end()});
    parts.push_back(
      {fmt::format("table-{}", parts.size() + 1), escaped(table.title),
       content
         + curves_of(of.objective.name, table, results.rows_of(table), runs)});
  }
  auto subtitle
    = fmt::format("{} from {}, seeds {}", of.metric,
                  of.base.filename().string(), fmt::join(of.seeds, ", "));
  return render_html_page(of.name, subtitle, joined(parts), version_text());
}

} // namespace caps
