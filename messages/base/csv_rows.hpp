#pragma once

#include "messages/base/csv_table.hpp"
#include "messages/base/csv_values.hpp"
#include "messages/base/file_digest.hpp"

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// The columns that a kind of table has, such as the device table.
struct csv_columns_spec {
  std::vector<std::string> required;
  std::vector<std::string> optional{};
  /// Words that people use in place of a column's name, such as "delay", and
  /// that column.
  std::map<std::string, std::string> mistaken_names{};

  /// The required columns, followed by the optional ones.
  std::vector<std::string> names() const;
};

/// Reads a table of settings, as opposed to a dataset.
/// @throws input_error if it is malformed
csv_table read_input_table(std::string_view text, const std::string& file,
                           const csv_format& format);

/// Like `read_input_table`, for a file that a scenario pins.
csv_table read_pinned_table(const std::string& file, const file_digest& digest,
                            const csv_format& format);

/// Visits the rows of a table whose columns have fixed names. The header has
/// them in any order and case. Other columns are ignored, unless one seems to
/// be meant for a column that the table lacks. Each error is an `input_error`
/// that names the file and the line.
class csv_rows {
public:
  csv_rows(csv_table table, const csv_columns_spec& columns);

  csv_rows(const std::string& file, const file_digest& digest,
           const csv_columns_spec& columns);

  /// Names the columns by their position, from `first` on.
  csv_rows(csv_table table, const std::vector<std::string>& names,
           size_t first);

  /// The columns that are not ignored, in the order of the file.
  const std::vector<std::string>& header() const noexcept { return header_; }

  bool has(std::string_view column) const;

  /// Calls `read_row` once per row, and adds the file and the line to any
  /// `input_error` that it throws. Fails if there is no row.
  void for_each(const std::function<void()>& read_row);

  /// Returns a field of the current row as text, such as a name; empty if the
  /// table lacks the column.
  std::string_view operator[](std::string_view column) const;

  /// Returns a field that holds a number, with or without a unit. The result
  /// has a decimal point, is "inf" for infinity, and empty for a missing value.
  std::string value(std::string_view column) const;

  /// The line of the current row, or at first that of the header, from 1.
  int64_t line() const noexcept { return line_; }

  /// Throws `input_error` about the current line. Not for use in `for_each`.
  [[noreturn]] void fail(std::string_view text) const;

private:
  void detect_decimal_commas();

  csv_table table_;
  std::vector<std::string> header_;
  /// The position in `table_` of each column in `header_`.
  std::vector<size_t> positions_;
  bool has_decimal_commas_ = false;
  size_t row_ = 0;
  int64_t line_ = table_.first_line();
};

/// Returns the id in `field`.
/// @throws input_error unless it is that of one of the `nodes` training nodes
size_t parse_csv_node(std::string_view field, int64_t nodes);

} // namespace caps
