#pragma once

#include "models/files/csv_records.hpp"

#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// Reads a CSV file of a run line by line, its columns by their names. A field
/// in double quotes may hold commas. Whatever is wrong is a `data_error` that
/// names the file and the line.
class csv_reader {
public:
  /// @param required columns without which it is no file of its kind; older
  /// versions may lack others
  csv_reader(std::filesystem::path file,
             const std::vector<std::string_view>& required);

  /// Goes to the next line; false after the last that has an end.
  bool next();

  /// Fields of the line; a column that is not there is an empty field.
  std::string text(std::string_view column) const;

  /// Nothing for an empty field; may be NaN or infinite.
  std::optional<double> real(std::string_view column) const;

  /// 0 for a column that is not there.
  int64_t integer(std::string_view column) const;

private:
  [[noreturn]] void fail(const std::string& what) const;

  std::filesystem::path file_;
  std::string text_;
  csv_records records_;
  std::map<std::string, size_t, std::less<>> columns_;
};

} // namespace caps
