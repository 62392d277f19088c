// Reads a trace file with one duration in seconds per line. A scenario gives
// such a file for the step times of a node or the latencies of a link.

#include "messages/base/time_trace.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/parse_number.hpp"

#include <fmt/format.h>

#include <cerrno>
#include <cmath>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <string_view>

namespace caps {

namespace {

/// Rejects implausible values and keeps sums from overflowing.
constexpr std::chrono::seconds time_max = std::chrono::hours{24};

std::string_view without_comment(std::string_view line) {
  line = line.substr(0, line.find('#'));
  auto first = line.find_first_not_of(" \t\r");
  if (first == std::string_view::npos)
    return {};
  return line.substr(first, line.find_last_not_of(" \t\r") - first + 1);
}

std::chrono::nanoseconds parse_time(std::string_view text,
                                    const std::string& file, size_t line) {
  constexpr auto most = static_cast<double>(time_max.count());
  auto seconds = parse_number<double>(text);
  // NaN is not in the range either.
  if (!seconds || !(*seconds >= 0 && *seconds <= most))
    throw input_error(fmt::format("{}:{}: '{}' is not a valid duration: "
                                  "expected a number of seconds from 0 to {}",
                                  file, line, text, most));
  return std::chrono::nanoseconds{std::llround(*seconds * 1e9)};
}

} // namespace

std::vector<std::chrono::nanoseconds> read_times(const std::string& file) {
  if (std::error_code unknown; std::filesystem::is_other(file, unknown))
    throw input_error(
      fmt::format("{}: is not a regular file, expected a trace", file));
  std::ifstream in{file};
  // Opening a directory succeeds, but reading it fails.
  if (!in || in.peek() == std::ifstream::traits_type::eof())
    throw input_error(fmt::format(
      "{}: cannot read the trace: {}", file,
      in.is_open() && !in.bad() ? "the file is empty" : std::strerror(errno)));
  std::vector<std::chrono::nanoseconds> result;
  size_t number = 0;
  for (std::string line; std::getline(in, line);) {
    ++number;
    if (auto text = without_comment(line); !text.empty())
      result.push_back(parse_time(text, file, number));
  }
  if (result.empty())
    throw input_error(
      fmt::format("{}:{}: the file contains no durations", file, number));
  return result;
}

} // namespace caps
