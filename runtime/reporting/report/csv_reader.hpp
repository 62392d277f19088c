#pragma once

#include "messages/base/csv_records.hpp"

#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// Reads a run's CSV file row by row, with columns accessed by name.
/// Double-quoted fields may contain commas. Malformed input throws `data_error`
/// with the file and line.
class csv_reader {
public:
  /// @param required columns that must exist; files from older versions may
  ///   lack others
  csv_reader(std::filesystem::path file,
             const std::vector<std::string_view>& required);

  /// Returns the column names in alphabetical order.
  std::vector<std::string> columns() const;

  /// Advances to the next row. Returns false after the last newline-terminated
  /// row. An unterminated one may be incomplete, because the run is still
  /// writing it or was killed.
  bool next();

  /// Returns a field of the current row; empty if the column is missing.
  std::string text(std::string_view column) const;

  /// Returns `nullopt` for an empty field. The value may be NaN or infinite.
  std::optional<double> real(std::string_view column) const;

  /// Returns 0 if the column is missing.
  int64_t integer(std::string_view column) const;

private:
  [[noreturn]] void fail(const std::string& description) const;

  std::filesystem::path file_;
  std::string text_;
  csv_records records_;
  std::map<std::string, size_t, std::less<>> columns_;
};

} // namespace caps
