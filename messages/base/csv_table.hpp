#pragma once

#include "messages/base/csv_layout.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

namespace caps {

/// A user's table in memory, as text: a dataset, a device table, a trace or a
/// link matrix. It omits what programs save around the data: a title, empty
/// rows, and trailing separators. Columns are named as in pandas: "0", "1", ...
/// without a header, and "Unnamed: 3" for an empty header field.
class csv_table {
public:
  /// A text without rows gives a table without columns.
  /// @param path the file name, for error messages
  /// @throws data_error with file and line if the text is malformed
  csv_table(std::string_view text, std::string path, const csv_format& format);

  const std::string& path() const noexcept { return path_; }

  char delimiter() const noexcept { return delimiter_; }

  bool has_header() const noexcept { return has_header_; }

  /// The line of the header, or else of the first row, from 1.
  int64_t first_line() const noexcept { return first_line_; }

  const std::vector<std::string>& columns() const noexcept { return columns_; }

  /// The first column with this name, or else the only one with its
  /// `column_key`.
  std::optional<size_t> find(const std::string& name) const;

  /// Like `find`, but throws `data_error` if there is none.
  size_t column(const std::string& name) const;

  /// Whether the header has no name for a column.
  bool is_unnamed(size_t column) const;

  /// Whether a column has neither a name nor a value.
  bool is_blank(size_t column) const;

  /// Whether a column is the row index that pandas and R save: it has no name,
  /// precedes all named ones, and holds distinct integers or texts.
  bool is_index(size_t column) const;

  /// Whether the numbers in these columns have decimal commas. "1,500" shows
  /// that only if the delimiter is a semicolon, because it may also mean 1500.
  bool has_decimal_commas(const std::vector<size_t>& columns) const;

  /// Returns the row and column of a number such as "1.500" between semicolons,
  /// which a spreadsheet saves for 1500. None if another number in these
  /// columns, such as "0.25", shows that points are decimal.
  std::optional<std::pair<size_t, size_t>>
  find_ambiguous_point(const std::vector<size_t>& columns) const;

  size_t rows() const noexcept { return lines_.size(); }

  std::string_view field(size_t row, size_t column) const {
    auto i = row * columns_.size() + column;
    return {text_.data() + offsets_[i], offsets_[i + 1] - offsets_[i]};
  }

  /// The line on which a row starts, from 1.
  int64_t line(size_t row) const { return lines_[row]; }

  /// Throws `data_error` about a field: "iris.csv:12: width: expected ...".
  [[noreturn]] void fail(size_t row, size_t column,
                         const std::string& description) const;

private:
  void name_columns(std::vector<std::string> header);
  void add_row(const std::vector<std::string>& fields, int64_t line);

  std::string path_;
  char delimiter_ = ',';
  bool has_header_ = false;
  int64_t first_line_ = 1;
  std::vector<std::string> columns_;
  std::unordered_map<std::string, size_t> by_name_;
  /// Has no position for a key that several columns share.
  std::unordered_map<std::string, std::optional<size_t>> by_key_;
  size_t leading_unnamed_ = 0;
  /// All fields, concatenated in row-major order and delimited by `offsets_`.
  std::string text_;
  std::vector<size_t> offsets_{0};
  std::vector<int64_t> lines_;
};

} // namespace caps
