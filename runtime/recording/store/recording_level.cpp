// Parses and names the levels of detail at which a run can be recorded. Each
// includes the previous ones: metrics and log lines; every event, and
// snapshots; the content of every message.

#include "runtime/recording/store/recording_level.hpp"

#include "messages/base/errors.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

namespace caps {

namespace {

constexpr std::array<std::string_view, 4> level_names{"off", "metrics",
                                                      "events", "payloads"};

} // namespace

recording_level parse_recording_level(std::string_view name) {
  auto found = std::ranges::find(level_names, name);
  if (found == level_names.end())
    throw input_error(fmt::format("unknown recording level '{}'; known: {}",
                                  name, fmt::join(level_names, ", ")));
  return static_cast<recording_level>(found - level_names.begin());
}

std::string_view to_text(recording_level level) {
  return level_names[static_cast<size_t>(level)];
}

} // namespace caps
