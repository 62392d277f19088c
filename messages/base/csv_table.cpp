// Reads a user's table into memory. Datasets interpret it in `table_split`, and
// tables with fixed columns in `csv_rows`.

#include "messages/base/csv_table.hpp"

#include "messages/base/csv_records.hpp"
#include "messages/base/csv_values.hpp"
#include "messages/base/errors.hpp"
#include "messages/base/name_list.hpp"
#include "messages/base/unicode_text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <unordered_set>
#include <utility>

namespace caps {

namespace {

constexpr std::string_view unnamed_prefix = "Unnamed: ";

} // namespace

csv_table::csv_table(std::string_view text, std::string path,
                     const csv_format& format)
  : path_(std::move(path)) {
  auto layout = find_csv_layout(text, path_, format);
  delimiter_ = layout.delimiter;
  csv_records records{text.substr(layout.offset), path_, delimiter_,
                      layout.line};
  if (!records.next_filled())
    return;
  first_line_ = records.line();
  auto header = records.fields();
  has_header_ = format.header && !(format.is_data && format.is_data(header));
  auto more = !has_header_ || records.next_filled();
  // R's write.table gives the row names no field in the header. It quotes them,
  // which tells them from a number that a decimal comma has split.
  if (more && records.fields().size() == header.size() + 1
      && records.starts_with_quote() && !records.fields().back().empty())
    header.emplace(header.begin());
  name_columns(std::move(header));
  for (; more; more = records.next_filled())
    add_row(records.fields(), records.line());
}

void csv_table::name_columns(std::vector<std::string> header) {
  columns_ = std::move(header);
  for (size_t c = 0; c < columns_.size(); ++c) {
    auto& name = columns_[c];
    if (!has_header_ || name.empty())
      name = fmt::format("{}{}", has_header_ ? unnamed_prefix : "", c);
    if (leading_unnamed_ == c && is_unnamed(c))
      ++leading_unnamed_;
    by_name_.emplace(name, c);
    if (auto [entry, is_new] = by_key_.emplace(column_key(name), c); !is_new)
      entry->second.reset();
  }
}

void csv_table::add_row(const std::vector<std::string>& fields, int64_t line) {
  // Only the header may have a trailing separator, or only the rows.
  auto width = columns_.size();
  if (fields.size() + (is_unnamed(width - 1) ? 1 : 0) < width
      || !std::ranges::all_of(fields | std::views::drop(width),
                              &std::string::empty))
    throw data_error(fmt::format(
      "{}:{}: has {} fields, expected {} as in line {}{}", path_, line,
      fields.size(), width, first_line_,
      has_header_ && rows() == 0
        ? "; name every column in the header, and remove the lines above it"
        : ""));
  for (size_t c = 0; c < width; ++c) {
    if (c < fields.size())
      text_ += fields[c];
    offsets_.push_back(text_.size());
  }
  lines_.push_back(line);
}

std::optional<size_t> csv_table::find(const std::string& name) const {
  if (auto exact = by_name_.find(name); exact != by_name_.end())
    return exact->second;
  auto similar = by_key_.find(column_key(name));
  return similar != by_key_.end() ? similar->second : std::nullopt;
}

size_t csv_table::column(const std::string& name) const {
  if (auto found = find(name))
    return *found;
  throw data_error(fmt::format("{}: has no column '{}'; it has {}", path_,
                               abbreviated(name), name_list(columns_, 30)));
}

bool csv_table::is_unnamed(size_t column) const {
  return columns_[column].starts_with(unnamed_prefix);
}

bool csv_table::is_blank(size_t column) const {
  auto is_empty = [&](size_t row) {
    return without_outer_spaces(field(row, column)).empty();
  };
  return (!has_header_ || is_unnamed(column))
         && std::ranges::all_of(std::views::iota(size_t{0}, rows()), is_empty);
}

bool csv_table::is_index(size_t column) const {
  if (column >= leading_unnamed_)
    return false;
  std::unordered_set<std::string_view> seen;
  for (size_t row = 0; row < rows(); ++row)
    if (auto text = field(row, column);
        !seen.insert(text).second
        || (parse_csv_number(text) && !parse_csv_integer(text)))
      return false;
  return true;
}

bool csv_table::has_decimal_commas(const std::vector<size_t>& columns) const {
  for (size_t row = 0; row < rows(); ++row)
    for (auto c : columns)
      if (auto text = field(row, c);
          has_separator(text, ',')
          && (delimiter_ == ';' || !may_group_thousands(text, ',')))
        return true;
  return false;
}

std::optional<std::pair<size_t, size_t>>
csv_table::find_ambiguous_point(const std::vector<size_t>& columns) const {
  std::optional<std::pair<size_t, size_t>> result;
  for (size_t row = 0; row < rows() && delimiter_ == ';'; ++row)
    for (auto c : columns) {
      auto text = without_outer_spaces(field(row, c));
      if (may_group_thousands(text, '.'))
        result = result.value_or(std::pair{row, c});
      else if (has_separator(text, '.'))
        return std::nullopt;
    }
  return result;
}

void csv_table::fail(size_t row, size_t column,
                     const std::string& description) const {
  throw data_error(fmt::format("{}:{}: {}: {}", path_, line(row),
                               abbreviated(columns_[column]), description));
}

} // namespace caps
