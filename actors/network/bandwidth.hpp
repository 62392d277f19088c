// Parses and formats bandwidths such as "20Mbit/s".

#pragma once

#include <limits>
#include <string>
#include <string_view>

namespace caps {

/// The capacity of a link that imposes no limit. Capacities are in bytes per
/// second.
inline constexpr double unlimited = std::numeric_limits<double>::infinity();

/// Parses "unlimited", or a number and a unit such as "20Mbit/s", "20 Mbps" or
/// "2.5MB/s". Returns bytes per second.
/// @throws input_error if the text is invalid or less than 1 bit/s
double parse_bandwidth(std::string_view text);

/// Formats bytes per second with four significant digits, such as "20Mbit/s".
std::string bandwidth_text(double bytes_per_second);

} // namespace caps
