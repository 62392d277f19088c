#include "runtime/reporting/report/report_table.hpp"

#include "messages/base/csv_text.hpp"
#include "messages/base/options.hpp"
#include "runtime/reporting/outputs/console.hpp"
#include "runtime/reporting/outputs/csv_file.hpp"
#include "runtime/reporting/outputs/metric_format.hpp"
#include "runtime/reporting/report/markup.hpp"

#include <fmt/format.h>

#include <utility>

namespace caps {

namespace {

std::string markdown_text(const std::string& text) {
  std::string result;
  for (auto c : text) {
    if (c == '|' || c == '\\' || c == '`' || c == '*' || c == '_' || c == '<'
        || c == '[')
      result += '\\';
    result += c == '\n' ? ' ' : c;
  }
  return result;
}

std::string latex_text(const std::string& text) {
  std::string result;
  for (auto c : text) {
    switch (c) {
      case '\\':
        result += "\\textbackslash{}";
        break;
      case '~':
        result += "\\textasciitilde{}";
        break;
      case '^':
        result += "\\textasciicircum{}";
        break;
      case '&':
      case '%':
      case '$':
      case '#':
      case '_':
      case '{':
      case '}':
        result += '\\';
        [[fallthrough]];
      default:
        result += c;
    }
  }
  return result;
}

} // namespace

report_cell cell_of(std::string text) {
  return {text, text, false};
}

report_cell cell_of(int64_t x) {
  return {std::to_string(x), std::to_string(x), true};
}

report_cell cell_of(const std::optional<double>& x, int digits, double scale) {
  if (!x)
    return {"-", "", true};
  return {fmt::format("{:.{}f}", *x * scale, digits), to_text(*x), true};
}

report_cell metric_cell(const std::string& metric,
                        const std::optional<double>& x) {
  return {metric_format{metric}.text(x), csv_field(x), true};
}

report_cell significant_cell(const std::optional<double>& x, int digits) {
  if (!x)
    return {"-", "", true};
  return {fmt::format("{:.{}g}", *x, digits), to_text(*x), true};
}

report_cell bytes_cell(double bytes) {
  return {human_bytes(bytes), to_text(bytes), true};
}

report_cell seconds_cell(const std::optional<double>& x) {
  if (!x)
    return {"-", "", true};
  return {human_seconds(*x), to_text(*x), true};
}

report_table::report_table(std::string file, std::string title,
                           std::vector<report_column> columns)
  : file_(std::move(file)), title_(std::move(title)),
    columns_(std::move(columns)) {}

report_table report_table::with_file_name(std::string file) const {
  auto result = *this;
  result.file_ = std::move(file);
  return result;
}

void report_table::add(std::vector<report_cell> row) {
  rows_.push_back(std::move(row));
}

std::string report_table::html() const {
  std::string result = "<div class=\"table\"><table>\n<thead><tr>";
  for (size_t i = 0; i < columns_.size(); ++i) {
    auto number = !rows_.empty() && rows_[0][i].is_number;
    result += fmt::format("<th{}>{}</th>", number ? " class=\"n\"" : "",
                          escaped(columns_[i].title));
  }
  result += "</tr></thead>\n<tbody>\n";
  for (const auto& row : rows_) {
    result += "<tr>";
    for (const auto& x : row)
      result += fmt::format("<td{}>{}</td>", x.is_number ? " class=\"n\"" : "",
                            escaped(x.shown));
    result += "</tr>\n";
  }
  return result + "</tbody>\n</table></div>\n";
}

std::string report_table::csv() const {
  std::string result;
  for (size_t i = 0; i < columns_.size(); ++i)
    result += (i == 0 ? "" : ",") + csv_text(columns_[i].key);
  result += "\n";
  for (const auto& row : rows_) {
    for (size_t i = 0; i < row.size(); ++i)
      result += (i == 0 ? "" : ",") + csv_text(row[i].exact);
    result += "\n";
  }
  return result;
}

std::string report_table::markdown() const {
  std::string result = "|";
  for (const auto& x : columns_)
    result += fmt::format(" {} |", markdown_text(x.title));
  result += "\n|";
  for (size_t i = 0; i < columns_.size(); ++i)
    result += !rows_.empty() && rows_[0][i].is_number ? "---:|" : "---|";
  for (const auto& row : rows_) {
    result += "\n|";
    for (const auto& x : row)
      result += fmt::format(" {} |", markdown_text(x.shown));
  }
  return result + "\n";
}

std::string report_table::latex() const {
  std::string result = "\\begin{tabular}{";
  for (size_t i = 0; i < columns_.size(); ++i)
    result += !rows_.empty() && rows_[0][i].is_number ? 'r' : 'l';
  result += "}\n\\hline\n";
  auto line = [&](size_t size, auto text) {
    for (size_t i = 0; i < size; ++i)
      result += (i == 0 ? "" : " & ") + latex_text(text(i));
    result += " \\\\\n";
  };
  line(columns_.size(), [&](size_t i) { return columns_[i].title; });
  result += "\\hline\n";
  for (const auto& row : rows_)
    line(row.size(), [&](size_t i) { return row[i].shown; });
  return result + "\\hline\n\\end{tabular}\n";
}

} // namespace caps
