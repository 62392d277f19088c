// Helpers for the JSON that commands write.

#include "runtime/os/json_output.hpp"

#include "runtime/os/standard_streams.hpp"

namespace caps {

json_object json_number(const std::optional<double>& value) {
  return json_or_null(value);
}

std::string json_line(const json_object& object) {
  return object.dump(-1, ' ', false, json_object::error_handler_t::replace);
}

void print_json(const json_object& object) {
  // File names may contain invalid UTF-8.
  print_verbatim(
    object.dump(2, ' ', false, json_object::error_handler_t::replace) + "\n");
  flush_standard_output();
}

json_object count_json(double count) {
  return count < 0x1p63 ? json_object(std::llround(count)) : json_object(count);
}

} // namespace caps
