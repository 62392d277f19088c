// Finds the first row and the delimiter of a table, as spreadsheets, R and
// pandas save it. It reads each of the first lines with each delimiter, and
// compares the result with the row that follows.

#include "messages/base/csv_layout.hpp"

#include "messages/base/csv_records.hpp"
#include "messages/base/errors.hpp"
#include "messages/base/parse_number.hpp"
#include "messages/base/unicode_text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <tuple>

namespace caps {

namespace {

/// How much text may stand above the header.
constexpr int64_t title_lines_max = 100;
constexpr size_t title_bytes_max = size_t{1} << 20;

size_t count_filled(const std::vector<std::string>& fields) {
  return static_cast<size_t>(std::ranges::count_if(fields, is_filled));
}

bool has_number(const std::vector<std::string>& fields) {
  return std::ranges::any_of(fields, [](std::string field) {
    std::ranges::replace(field, ',', '.');
    return parse_number<double>(field).has_value();
  });
}

/// Counts the fields up to the last filled one.
size_t filled_width(const std::vector<std::string>& fields) {
  return static_cast<size_t>(
    fields.rend() - std::find_if(fields.rbegin(), fields.rend(), is_filled));
}

/// A line, read with one delimiter.
struct line_reading {
  csv_layout layout;
  /// Empty if the line is malformed.
  std::vector<std::string> fields{};
  /// The next row that is not empty, if there is a well-formed one.
  std::vector<std::string> next{};
  bool has_known_columns = false;
  /// Another delimiter that fits as well; 0 for none.
  char rival = 0;

  bool is_rectangular() const { return fields.size() == next.size(); }

  /// The reading with the highest rank is the most likely one.
  auto rank() const {
    return std::tuple{has_known_columns, fields.size() > 1, is_rectangular(),
                      fields.size()};
  }

  bool is_empty() const { return !fields.empty() && count_filled(fields) == 0; }

  /// A title is one cell, or a few cells above a wider row of names.
  bool is_title() const {
    // The header above a row index and one column.
    if (fields.size() == 2 && !is_filled(fields[0]) && count_filled(next) == 2)
      return false;
    return count_filled(fields) < 2 || next.size() == 1
           || (filled_width(next) > filled_width(fields) && !has_number(next));
  }
};

line_reading read_with(std::string_view text, const csv_layout& layout,
                       const csv_format& format) {
  line_reading result{layout};
  try {
    csv_records records{text.substr(layout.offset), "", layout.delimiter};
    if (!records.next() || records.line() > 1)
      return {layout, {""}}; // a blank line
    result.fields = records.fields();
    if (count_filled(result.fields) > 0 && records.next_filled())
      result.next = records.fields();
  } catch (const data_error&) { // NOLINT(bugprone-empty-catch)
    // The delimiter is wrong, or the reader of the table reports this fault.
  }
  auto is_known = [&](const std::string& name) {
    return std::ranges::contains(format.known_columns, column_key(name));
  };
  result.has_known_columns
    = !format.known_columns.empty()
      && std::ranges::count_if(result.fields, is_known) >= 2;
  return result;
}

line_reading read_line(std::string_view text, csv_layout layout,
                       const csv_format& format) {
  auto best = read_with(text, layout, format);
  if (format.delimiter != ',')
    return best;
  for (auto delimiter : std::string_view{";\t "}) {
    // R's write.table uses spaces, but so does any title. They count only
    // between known names.
    if (delimiter == ' ' && format.known_columns.empty())
      continue;
    layout.delimiter = delimiter;
    auto other = read_with(text, layout, format);
    if (other.fields.size() < 2
        || (delimiter == ' '
            && (!other.has_known_columns
                || other.next.size() < other.fields.size()
                || best.has_known_columns)))
      continue;
    if (other.rank() > best.rank())
      best = std::move(other);
    else if (other.rank() == best.rank() && other.is_rectangular())
      best.rival = delimiter;
  }
  return best;
}

/// Moves `layout` to the next line; returns false if `text` has none.
bool advance_line(std::string_view text, csv_layout& layout) {
  auto end = text.find_first_of("\r\n", layout.offset);
  if (end == text.npos)
    return false;
  layout.offset = end + (text.substr(end).starts_with("\r\n") ? 2 : 1);
  ++layout.line;
  return true;
}

std::optional<line_reading> find_first_row(std::string_view text,
                                           const csv_format& format) {
  std::optional<line_reading> first, found;
  auto may_skip_data = false;
  csv_layout layout{.delimiter = format.delimiter};
  do {
    auto line = read_line(text, layout, format);
    if (line.is_empty())
      continue;
    if (line.has_known_columns || !format.header)
      return line;
    if (format.is_data && count_filled(line.fields) > 1
        && format.is_data(line.fields))
      return found ? found : may_skip_data ? first : line;
    // Below a title, a row with a number is data, whose header is malformed.
    auto is_numeric = count_filled(line.fields) > 1 && has_number(line.fields);
    if (!found && !line.is_title() && !(first && is_numeric))
      found = line;
    if (!first)
      first = line;
    if (is_numeric || (found && format.known_columns.empty()))
      break;
    may_skip_data |= text[layout.offset] >= '0' && text[layout.offset] <= '9';
  } while (layout.line < title_lines_max
           && advance_line(text.substr(0, title_bytes_max), layout));
  return found ? found : first;
}

} // namespace

csv_layout find_csv_layout(std::string_view text, const std::string& origin,
                           const csv_format& format) {
  auto row = find_first_row(text, format);
  if (!row)
    return {.delimiter = format.delimiter};
  if (row->rival != 0)
    throw data_error(fmt::format(
      "{}:{}: the delimiter is ambiguous: both {:?} and {:?} give {} columns; "
      "quote the fields that contain one of them",
      origin, row->layout.line, row->layout.delimiter, row->rival,
      row->fields.size()));
  return row->layout;
}

std::string column_key(std::string_view name) {
  auto result = case_folded(without_outer_spaces(name));
  std::ranges::replace(result, ' ', '_');
  return result;
}

} // namespace caps
