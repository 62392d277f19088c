// Reads a trace: a table with one duration in seconds per row. A scenario gives
// such a file for the step times of a node or the latencies of a link.

#include "messages/base/time_trace.hpp"

#include "messages/base/csv_rows.hpp"
#include "messages/base/errors.hpp"
#include "messages/base/name_list.hpp"
#include "messages/base/parse_number.hpp"
#include "messages/base/unicode_text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <cmath>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <string_view>

namespace caps {

namespace {

/// Rejects implausible values and keeps sums from overflowing.
constexpr std::chrono::seconds time_max = std::chrono::hours{24};

/// Returns the lines of a file, each up to its first '#'.
std::string text_without_comments(const std::string& file) {
  if (std::error_code unknown; std::filesystem::is_other(file, unknown))
    throw input_error(
      fmt::format("{}: is not a regular file, expected a trace", file));
  std::ifstream in{file};
  // Opening a directory succeeds, but reading it fails.
  if (!in || in.peek() == std::ifstream::traits_type::eof())
    throw input_error(fmt::format(
      "{}: cannot read the trace: {}", file,
      in.is_open() && !in.bad() ? "the file is empty" : std::strerror(errno)));
  std::string result;
  for (std::string line; std::getline(in, line); result += '\n')
    result += without_outer_spaces(line.substr(0, line.find('#')));
  return result;
}

/// Tells a row of values, valid or not, from a header. pandas calls an unnamed
/// column "0", which is a header only next to that of the index.
bool is_row_of_times(const std::vector<std::string>& fields) {
  auto is_value = [](const std::string& field) {
    return field.find_first_of("0123456789.+-") == 0
           || parse_number<double>(field).has_value();
  };
  return fields != std::vector<std::string>{"", "0"}
         && std::ranges::any_of(fields, is_value);
}

csv_table read_trace_table(const std::string& file) {
  auto text = text_without_comments(file);
  auto first_row = without_outer_spaces(text);
  first_row = first_row.substr(0, first_row.find('\n'));
  // Below a single field, a comma can only be decimal.
  auto is_one_column = first_row.find_first_of(",;\t") == first_row.npos;
  return read_input_table(
    text, file,
    {.delimiter = is_one_column ? ';' : ',', .is_data = is_row_of_times});
}

/// Returns the only column that is neither a row index nor empty.
size_t column_of_times(const csv_table& table) {
  std::vector<size_t> filled;
  for (size_t c = 0; c < table.columns().size(); ++c)
    if (!table.is_blank(c) && !table.is_index(c))
      filled.push_back(c);
  if (table.rows() == 0 && table.has_header())
    throw input_error(fmt::format(
      "{}:{}: '{}' is not a valid duration, and no row follows it",
      table.path(), table.first_line(), abbreviated(table.columns().back())));
  if (filled.empty())
    throw input_error(
      fmt::format("{}: the file contains no durations", table.path()));
  if (filled.size() > 1)
    throw input_error(fmt::format(
      "{}:{}: has {} columns, expected one with seconds; remove the others. If "
      "a comma is decimal, add a header such as \"seconds\"",
      table.path(), table.first_line(), filled.size()));
  return filled.front();
}

} // namespace

std::vector<std::chrono::nanoseconds> read_times(const std::string& file) {
  constexpr auto most = static_cast<double>(time_max.count());
  auto table = read_trace_table(file);
  auto column = column_of_times(table);
  std::vector<std::chrono::nanoseconds> result;
  auto has_decimal_commas = table.has_decimal_commas({column});
  for (size_t row = 0; row < table.rows(); ++row) {
    auto field = without_outer_spaces(table.field(row, column));
    std::string text{field};
    if (has_decimal_commas && !text.contains('.'))
      std::ranges::replace(text, ',', '.');
    else if (has_decimal_commas) // a point then groups thousands
      text.clear();
    auto seconds = parse_number<double>(text);
    // NaN is not in the range either.
    if (!seconds || !(*seconds >= 0 && *seconds <= most))
      throw input_error(fmt::format(
        "{}:{}: '{}' is not a valid duration: expected a number of seconds "
        "from 0 to {}{}",
        file, table.line(row), abbreviated(field), most,
        has_decimal_commas ? ", with a decimal comma as in other rows" : ""));
    result.emplace_back(std::llround(*seconds * 1e9));
  }
  return result;
}

} // namespace caps
