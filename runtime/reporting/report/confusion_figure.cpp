#include "runtime/reporting/report/confusion_figure.hpp"

#include "runtime/reporting/report/markup.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace caps {

namespace {

constexpr double matrix_left = 140;
constexpr double matrix_top = 78;
constexpr double matrix_size = 400;

/// With more classes, cells are too small to show counts.
constexpr int64_t numbers_max = 20;

} // namespace

std::string class_label(const std::vector<std::string>& names, int64_t which) {
  auto i = static_cast<size_t>(which);
  return i < names.size() && names[i] != std::to_string(which)
           ? fmt::format("{} {}", which, names[i])
           : std::to_string(which);
}

std::string confusion_svg(const confusion_matrix& counts,
                          const std::vector<std::string>& names,
                          const std::string& title, figure_target use) {
  auto classes = counts.classes();
  auto cell = matrix_size / static_cast<double>(std::max<int64_t>(1, classes));
  auto result
    = svg_begin(matrix_left + matrix_size + 100, matrix_top + matrix_size + 24,
                title, use)
      + svg_text(12, 20, shortened(title, 74), "start", "title")
      + svg_text(matrix_left + matrix_size / 2, matrix_top - 28,
                 "predicted class", "middle", "quiet")
      + svg_text(12, matrix_top - 8, "actual class", "start", "quiet");
  auto every = (classes + numbers_max - 1) / numbers_max;
  for (int64_t row = 0; row < classes; ++row) {
    auto y = matrix_top + static_cast<double>(row) * cell;
    auto middle = y + cell / 2 + 4;
    auto all = counts.actual(row);
    if (row % every == 0) {
      auto x = matrix_left + (static_cast<double>(row) + 0.5) * cell;
      result += svg_text(matrix_left - 8, middle,
                         shortened(class_label(names, row), 18), "end");
      result += svg_text(x, matrix_top - 8, std::to_string(row));
    }
    for (int64_t column = 0; column < classes; ++column) {
      auto count = counts.count(row, column);
      if (count == 0)
        continue;
      auto x = matrix_left + static_cast<double>(column) * cell;
      auto share = static_cast<double>(count) / static_cast<double>(all);
      result += fmt::format(
        "<g><title>{} of {} samples of class {} predicted as {}</title><rect "
        "class=\"heat\" fill-opacity=\"{:.3f}\" x=\"{}\" y=\"{}\" width=\"{}\" "
        "height=\"{}\"/>",
        count, all, escaped(class_label(names, row)),
        escaped(class_label(names, column)), 0.06 + 0.94 * share, coordinate(x),
        coordinate(y), coordinate(cell), coordinate(cell));
      if (classes <= numbers_max)
        result += svg_text(x + cell / 2, middle, std::to_string(count),
                           "middle", share > 0.5 ? "on" : "label");
      result += "</g>\n";
    }
  }
  std::string lines;
  for (int64_t i = 0; i <= classes; ++i) {
    auto at = static_cast<double>(i) * cell;
    lines += fmt::format("M{0} {1}h{2}M{3} {4}v{2}", coordinate(matrix_left),
                         coordinate(matrix_top + at), coordinate(matrix_size),
                         coordinate(matrix_left + at), coordinate(matrix_top));
  }
  // With many classes, grid lines would hide the cells.
  if (classes <= numbers_max)
    result += fmt::format("<path class=\"cell\" d=\"{}\"/>\n", lines);
  return result
         + fmt::format("<rect class=\"frame\" x=\"{0}\" y=\"{1}\" "
                       "width=\"{2}\" height=\"{2}\"/>\n",
                       coordinate(matrix_left), coordinate(matrix_top),
                       coordinate(matrix_size))
         + std::string{svg_end};
}

} // namespace caps
