// Helpers for the JSON that commands write.

#pragma once

#include <nlohmann/json.hpp>

#include <optional>
#include <string>

namespace caps {

/// The JSON type for `--json` output. Preserves the insertion order of keys.
using json_object = nlohmann::ordered_json;

/// Converts `nullopt` to null.
template <class T>
json_object json_or_null(const std::optional<T>& value) {
  return value ? json_object(*value) : json_object(nullptr);
}

/// Like `json_or_null`, but converts any number to a double.
json_object json_number(const std::optional<double>& value);

/// Serializes `object` on one line. Invalid UTF-8 becomes U+FFFD.
std::string json_line(const json_object& object);

/// Prints a command's result to standard output.
/// @throws error if the write fails
void print_json(const json_object& object);

/// Returns a count as a JSON integer, or as a float if it exceeds 64 bits, as
/// an extrapolated count can.
json_object count_json(double count);

} // namespace caps
