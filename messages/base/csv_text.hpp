#pragma once

#include "messages/base/options.hpp"
#include "messages/base/parse_number.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace caps {

/// Whether a spreadsheet would take `text`, without its leading apostrophes,
/// for a formula. Python's report/table.py has the same rule.
inline bool resembles_formula(std::string_view text) {
  auto start = text.find_first_not_of('\'');
  return start != text.npos
         && std::string_view{"=+-@\t\r"}.contains(text[start])
         && !parse_number<double>(text.substr(start));
}

/// Removes the apostrophe that `csv_text` has added, if any.
inline std::string without_formula_guard(const std::string& field) {
  return field.starts_with('\'') && resembles_formula(field) ? field.substr(1)
                                                             : field;
}

/// Returns `text` as a CSV field, quoted if RFC 4180 requires it. A leading
/// apostrophe keeps spreadsheets from evaluating a text such as "=2+5".
inline std::string csv_text(std::string text) {
  if (resembles_formula(text))
    text.insert(0, 1, '\'');
  if (text.find_first_of(",\"\r\n") == std::string::npos)
    return text;
  std::string result = "\"";
  for (auto c : text) {
    result += c;
    if (c == '"')
      result += c;
  }
  return result + '"';
}

/// Formats a number; `nullopt` gives an empty field.
inline std::string csv_field(const std::optional<double>& value) {
  return value ? to_text(*value) : std::string{};
}

} // namespace caps
