#pragma once

#include "runtime/reporting/outputs/append_only_file.hpp"

#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// An append-only CSV file among a run's results, such as metrics.csv. Other
/// programs can read it during the run.
class csv_file {
public:
  /// Creates the file with a header line; throws `error` naming the file when
  /// that fails.
  csv_file(std::filesystem::path file, std::string_view header);

  /// Appends complete, newline-terminated lines without buffering.
  /// @throws error if writing fails; the append is rolled back and later ones
  ///   may succeed
  void append(std::string_view lines) { out_.append(lines); }

  /// Atomically rewrites the file with more columns, empty in existing rows.
  /// @throws error if writing fails
  void add_columns(const std::vector<std::string>& names);

private:
  append_only_file out_;
};

/// Formats a number; `nullopt` gives an empty field.
std::string csv_field(const std::optional<double>& value);

} // namespace caps
