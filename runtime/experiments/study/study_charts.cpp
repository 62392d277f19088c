#include "runtime/experiments/study/study_charts.hpp"

#include "runtime/reporting/outputs/metric_format.hpp"
#include "runtime/reporting/outputs/output_directory.hpp"

#include <fmt/format.h>

#include <limits>
#include <numeric>

namespace caps {

namespace {

constexpr size_t rows_max = 60;

constexpr chart_dot no_number{.value = std::numeric_limits<double>::infinity()};

chart_dot dot_of(const sample& x, double scale) {
  return {.value = scale * x.mean(),
          .spread = x.size() > 1 ? scale * x.deviation() : 0};
}

/// Returns the dot for a cell's primary metric, if any of its runs has
/// finished.
std::optional<chart_dot> value_dot(const study& of, const study_cell& cell,
                                   const cell_result& x) {
  if (x.values.empty() && x.diverged == 0)
    return std::nullopt;
  auto result = x.diverged > 0 ? no_number : dot_of(x.values, of.scale);
  const auto& published = cell.published.values;
  if (!published.empty())
    result.other = std::reduce(published.begin(), published.end())
                   / static_cast<double>(published.size());
  return result;
}

/// Returns the dot for a secondary metric; infinite if a run lacks the metric.
std::optional<chart_dot> secondary_metric_dot(const study_metric& of,
                                              const cell_result& x,
                                              const sample& known) {
  if (x.values.empty())
    return std::nullopt;
  return known.size() < x.values.size() ? no_number : dot_of(known, of.scale);
}

} // namespace

std::vector<dot_chart> study_charts(const study& of,
                                    const study_tables& results,
                                    const study_table& table) {
  if (table.cells.size() < 2 || table.rows.size() > rows_max
      || table.columns.size() > palette_size)
    return {};
  dot_chart empty;
  for (const auto& column : table.columns)
    empty.columns.push_back(column.name);
  std::vector<dot_chart> all(1 + of.secondary_metrics.size(), empty);
  all[0].file = metric_file_stem(of.metric);
  all[0].title = table.title;
  all[0].label = of.scale == 100 ? of.metric + " (%)" : of.metric;
  all[0].scale = axis_scale::linear;
  all[0].without = "NC";
  for (size_t i = 0; i < of.secondary_metrics.size(); ++i) {
    const auto& what = of.secondary_metrics[i];
    all[i + 1].file = metric_file_stem(what.name);
    all[i + 1].title = fmt::format("{}: {}", table.title, what.title);
    all[i + 1].label = what.title;
    all[i + 1].without = what.needs_target() ? "not always" : "-";
  }
  for (auto row : results.rows_of(table)) {
    for (auto& chart : all)
      chart.rows.push_back({table.rows[row].name, {}});
    for (size_t column = 0; column < table.columns.size(); ++column) {
      const auto& cell = table.cell(row, column);
      auto x = results.find(cell);
      for (size_t i = 0; i < all.size(); ++i)
        all[i].rows.back().dots.push_back(
          x == nullptr ? std::nullopt
          : i == 0     ? value_dot(of, cell, *x)
                       : secondary_metric_dot(of.secondary_metrics[i - 1], *x,
                                              x->secondary_metrics[i - 1]));
    }
  }
  std::erase_if(all, [](const dot_chart& x) { return x.empty(); });
  return all;
}

void write_study_charts(const study& of, const study_tables& results,
                        const std::filesystem::path& folder) {
  for (const auto& table : of.tables)
    for (const auto& x : study_charts(of, results, table)) {
      ensure_directory(folder / table.folder());
      write_file(folder / table.folder() / (x.file + ".svg"),
                 x.svg(figure_target::file));
    }
}

} // namespace caps
