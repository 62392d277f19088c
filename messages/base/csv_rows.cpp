// Matches the columns of a table that a scenario names, such as the device
// table, with the expected ones, and visits its rows.

#include "messages/base/csv_rows.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/name_list.hpp"
#include "messages/base/parse_number.hpp"
#include "messages/base/registry.hpp"
#include "messages/base/unicode_text.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>
#include <limits>
#include <utility>

namespace caps {

namespace {

/// No name or number is longer, so errors can quote any field.
constexpr size_t value_bytes_max = 1000;

bool is_missing_value(std::string_view field) {
  return field.empty() || std::ranges::contains(missing_value_texts, field);
}

/// Returns the one of `absent` that a column seems to be meant for, because it
/// is a misspelling or contains that name, as "Uplink (Mbit/s)" does.
std::string intended_column(std::string key,
                            const std::vector<std::string>& absent,
                            const csv_columns_spec& columns) {
  if (key.size() > value_bytes_max)
    return {};
  std::ranges::replace_if(
    key, [](unsigned char c) { return std::isalpha(c) == 0; }, '_');
  auto has_word = [words = '_' + key + '_'](const std::string& word) {
    return words.contains('_' + word + '_');
  };
  if (auto found = std::ranges::find_if(absent, has_word);
      found != absent.end())
    return *found;
  for (const auto& [word, column] : columns.mistaken_names)
    if (has_word(word) && std::ranges::contains(absent, column))
      return column;
  return nearest(key, absent);
}

} // namespace

std::vector<std::string> csv_columns_spec::names() const {
  auto result = required;
  result.insert(result.end(), optional.begin(), optional.end());
  return result;
}

csv_table read_input_table(std::string_view text, const std::string& file,
                           const csv_format& format) {
  try {
    return {text, file, format};
  } catch (const data_error& e) {
    throw input_error(e.what());
  }
}

csv_table read_pinned_table(const std::string& file, const file_digest& digest,
                            const csv_format& format) {
  return read_input_table(read_pinned_file(file, digest, "a CSV file"), file,
                          format);
}

csv_rows::csv_rows(csv_table table, const csv_columns_spec& columns)
  : table_(std::move(table)) {
  auto expected = fmt::format("expected a header with the columns {}{}{}",
                              fmt::join(columns.required, ", "),
                              columns.optional.empty() ? "" : " and any of ",
                              fmt::join(columns.optional, ", "));
  auto absent = columns.names();
  std::vector<std::string> others;
  for (size_t c = 0; c < table_.columns().size(); ++c) {
    auto key = column_key(table_.columns()[c]);
    if (has(key))
      fail(fmt::format("column '{}' occurs twice", key));
    if (std::erase(absent, key) > 0) {
      header_.push_back(key);
      positions_.push_back(c);
    } else if (!table_.is_unnamed(c)) {
      others.push_back(table_.columns()[c]);
    }
  }
  for (const auto& name : others)
    if (auto intended = intended_column(column_key(name), absent, columns);
        !intended.empty())
      fail(fmt::format("unknown column '{}'; did you mean '{}'? Otherwise "
                       "remove the column",
                       abbreviated(name), intended));
  if (!std::ranges::all_of(columns.required,
                           [this](const auto& column) { return has(column); }))
    fail(table_.has_header()
           ? fmt::format("{}; found {}", expected, name_list(table_.columns()))
           : expected);
  detect_decimal_commas();
}

csv_rows::csv_rows(const std::string& file, const file_digest& digest,
                   const csv_columns_spec& columns)
  : csv_rows(
      read_pinned_table(file, digest, {.known_columns = columns.names()}),
      columns) {}

csv_rows::csv_rows(csv_table table, const std::vector<std::string>& names,
                   size_t first)
  : table_(std::move(table)) {
  for (const auto& name : names)
    if (auto c = first + header_.size(); c < table_.columns().size()) {
      header_.push_back(name);
      positions_.push_back(c);
    }
  detect_decimal_commas();
}

void csv_rows::detect_decimal_commas() {
  has_decimal_commas_ = table_.has_decimal_commas(positions_)
                        || table_.find_ambiguous_point(positions_);
}

bool csv_rows::has(std::string_view column) const {
  return std::ranges::contains(header_, column);
}

void csv_rows::for_each(const std::function<void()>& read_row) {
  auto has_rows = false;
  for (row_ = 0; row_ < table_.rows(); ++row_) {
    // pandas and R save an empty row with its index and missing values.
    if (std::ranges::all_of(positions_, [this](size_t c) {
          return is_missing_value(table_.field(row_, c));
        }))
      continue;
    line_ = table_.line(row_);
    has_rows = true;
    try {
      read_row();
    } catch (const input_error& e) {
      fail(e.what());
    }
  }
  if (!has_rows)
    fail("expected rows after the header");
}

std::string_view csv_rows::operator[](std::string_view column) const {
  auto found = std::ranges::find(header_, column);
  if (found == header_.end())
    return {};
  auto text = table_.field(
    row_, positions_[static_cast<size_t>(found - header_.begin())]);
  if (text.size() > value_bytes_max)
    throw input_error(fmt::format("{}: has {} bytes, expected at most {}",
                                  column, text.size(), value_bytes_max));
  return without_outer_spaces(text);
}

std::string csv_rows::value(std::string_view column) const {
  std::string text{(*this)[column]};
  if (is_missing_value(text))
    return {};
  if (parse_number<double>(text) == std::numeric_limits<double>::infinity())
    return "inf";
  if (may_group_thousands(text, has_decimal_commas_ ? '.' : ','))
    throw input_error(fmt::format(
      "{}: '{}' is ambiguous, because it may have a thousands separator; save "
      "all numbers without one, and with a decimal point",
      column, text));
  if (has_separator(text, ','))
    std::ranges::replace(text, ',', '.');
  return text;
}

void csv_rows::fail(std::string_view text) const {
  throw input_error(fmt::format("{}:{}: {}", table_.path(), line_, text));
}

size_t parse_csv_node(std::string_view field, int64_t nodes) {
  auto id = parse_csv_integer(field);
  if (!id || *id < 0)
    throw input_error(
      fmt::format("'{}' is not a valid id: expected an integer from 0 to {}",
                  field, nodes - 1));
  if (*id >= nodes)
    throw input_error(
      fmt::format("there is no training node {}, nodes are 0 to {}; raise "
                  "nodes.count, or remove this row",
                  *id, nodes - 1));
  return static_cast<size_t>(*id);
}

} // namespace caps
