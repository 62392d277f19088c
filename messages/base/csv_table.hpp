#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// A rectangular CSV file in memory, as text, such as a user's dataset. Columns
/// are named as in pandas: "0", "1", ... without a header, and "Unnamed: 3" for
/// an empty header field.
class csv_table {
public:
  static constexpr std::string_view unnamed_prefix = "Unnamed: ";

  /// @param delimiter see `csv_records`
  /// @param header whether the first record holds the column names
  /// @throws data_error with file and line if the file is malformed
  csv_table(const std::string& path, char delimiter, bool header);

  const std::string& path() const noexcept { return path_; }

  const std::vector<std::string>& columns() const noexcept { return columns_; }

  /// The position of a column; throws `data_error` if there is none.
  size_t column(const std::string& name) const;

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
  std::string path_;
  std::vector<std::string> columns_;
  /// All fields, concatenated in row-major order and delimited by `offsets_`.
  std::string text_;
  std::vector<size_t> offsets_{0};
  std::vector<int64_t> lines_;
};

} // namespace caps
