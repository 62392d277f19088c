// A table with named columns that renders as aligned text or as JSON. The
// debugger's commands build their answers with it. Strings may come from an
// untrusted recording, so the text has their control characters replaced.

#include "runtime/recording/debugger/table.hpp"

#include "messages/base/line_wrap.hpp"
#include "messages/base/printable.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cassert>
#include <cmath>

namespace caps {

namespace {

/// Precision of the text output; --json uses full precision.
constexpr int significant_digits = 6;

/// The least width that a last column of text gets.
constexpr size_t wrapped_column_width = 24;

std::string cell(const json_object& content) {
  if (content.is_null())
    return "-";
  if (content.is_string())
    return printable(content.get<std::string>());
  if (content.is_number_float()) {
    auto value = content.get<double>();
    return std::isnan(value)
             ? "nan"
             : fmt::format("{:.{}g}", value, significant_digits);
  }
  return content.dump();
}

} // namespace

table::table(std::vector<std::string> columns) : columns_(std::move(columns)) {}

void table::add(std::vector<json_object> row) {
  assert(row.size() == columns_.size());
  rows_.push_back(std::move(row));
}

std::string table::text() const {
  // Measure all cells first. A column with any string in it is left-aligned.
  std::vector<size_t> widths;
  std::vector<bool> left(columns_.size(), false);
  for (const auto& name : columns_)
    widths.push_back(columns_of(name));
  std::vector<std::vector<std::string>> lines{columns_};
  for (const auto& row : rows_) {
    auto& line = lines.emplace_back();
    for (size_t i = 0; i < row.size(); ++i) {
      line.push_back(cell(row[i]));
      widths[i] = std::max(widths[i], columns_of(line.back()));
      left[i] = left[i] || row[i].is_string();
    }
  }
  // The console wraps a long text in the last column.
  auto needed = widths;
  if (left.back())
    needed.back() = std::min(needed.back(), wrapped_column_width);
  // Columns that do not fit continue in another block, which repeats the first.
  std::vector<std::vector<size_t>> blocks{{0}};
  for (size_t i = 1, used = needed[0]; i < columns_.size(); ++i) {
    if (used + 2 + needed[i] > console_width && blocks.back().size() > 1) {
      blocks.push_back({0});
      used = needed[0];
    }
    blocks.back().push_back(i);
    used += 2 + needed[i];
  }
  std::string result;
  for (const auto& block : blocks) {
    result += result.empty() ? "" : "\n";
    for (const auto& line : lines) {
      std::string text;
      for (auto i : block) {
        // The last column may be very wide, such as a server's neighbors.
        auto is_open = left[i] && i == block.back();
        auto padding
          = std::string(is_open ? 0 : widths[i] - columns_of(line[i]), ' ');
        text += i == 0 ? "" : "  ";
        text += left[i] ? line[i] + padding : padding + line[i];
      }
      text.erase(text.find_last_not_of(' ') + 1);
      result += text + '\n';
    }
  }
  return result;
}

json_object table::json() const {
  auto result = json_object::array();
  for (const auto& row : rows_) {
    json_object object;
    for (size_t i = 0; i < row.size(); ++i)
      object[columns_[i]] = row[i];
    result.push_back(std::move(object));
  }
  return result;
}

} // namespace caps
