#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

// Numbers and missing values, as spreadsheets, R and pandas write them.

namespace caps {

/// The texts that stand for a missing value, besides an empty field.
inline constexpr std::array<std::string_view, 9> missing_value_texts{
  "?", "NA", "N/A", "n/a", "#N/A", "NaN", "nan", "NULL", "null"};

/// Returns the finite number that is all of `field`, if there is one.
std::optional<double> parse_csv_number(std::string_view field);

/// Returns the integer in `field`, which may have been saved as a real number:
/// "7.0" by pandas, or "1e+05" by R. "1e5" is none, because it may be a name.
std::optional<int64_t> parse_csv_integer(std::string_view field);

/// Whether `field` starts with a number that has `separator` between digits,
/// and no other comma or point, such as "2,5ms".
bool has_separator(std::string_view field, char separator);

/// Like `has_separator`, if that may also group thousands, as in "1,500".
bool may_group_thousands(std::string_view field, char separator);

} // namespace caps
