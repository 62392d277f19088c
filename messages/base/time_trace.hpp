#pragma once

#include <chrono>
#include <string>
#include <vector>

namespace caps {

/// Reads a trace file with one duration in seconds per line, such as the step
/// times of a node or the latencies of a link. Ignores blank lines, #
/// comments, and what `csv_table` ignores. The header is optional.
/// @throws input_error if the file is unreadable or empty, or a value is
///   malformed, negative or above one day
std::vector<std::chrono::nanoseconds> read_times(const std::string& file);

} // namespace caps
