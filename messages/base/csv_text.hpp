#pragma once

#include "messages/base/options.hpp"

#include <optional>
#include <string>

namespace caps {

/// Returns `text` as a CSV field, quoted if RFC 4180 requires it.
inline std::string csv_text(const std::string& text) {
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
