#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// What is known about a user's table before it is read.
struct csv_format {
  /// See `csv_records`. A comma also admits semicolons and tabs.
  char delimiter = ',';
  /// Whether a row of column names precedes the data.
  bool header = true;
  /// Column names, as `column_key` gives them. A row with two is the header.
  std::vector<std::string> known_columns{};
  /// If set, the header is optional, and this tells a row of data from it.
  std::function<bool(const std::vector<std::string>&)> is_data{};
};

/// Where a table starts in its file, and how its fields are separated.
struct csv_layout {
  /// The position of the first row, in bytes and as a line from 1.
  size_t offset = 0;
  int64_t line = 1;
  char delimiter = ',';
};

/// Finds the delimiter, and skips the title that a spreadsheet may have above
/// the header. It never skips rows of numbers. If the text does not look like
/// a table, the result is its first line, so that reading it names the fault.
/// @throws data_error naming `origin` if two delimiters fit equally well
csv_layout find_csv_layout(std::string_view text, const std::string& origin,
                           const csv_format& format);

/// The form in which column names are compared: " Packet Loss" is
/// "packet_loss".
std::string column_key(std::string_view name);

} // namespace caps
