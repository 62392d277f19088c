// Parses and formats bandwidths such as "20Mbit/s". Numeric bandwidths are in
// bytes per second.

#include "actors/network/bandwidth.hpp"

#include "messages/base/errors.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cmath>

namespace caps {

namespace {

struct bandwidth_unit {
  std::string_view name;
  double bits_per_second;
};

/// `bandwidth_text` uses the first five, which are by descending size.
constexpr bandwidth_unit bandwidth_units[]{
  {"Tbit/s", 1e12},  {"Gbit/s", 1e9},  {"Mbit/s", 1e6}, {"kbit/s", 1e3},
  {"bit/s", 1},      {"Tbps", 1e12},   {"Gbps", 1e9},   {"Mbps", 1e6},
  {"kbps", 1e3},     {"bps", 1},       {"TB/s", 8e12},  {"GB/s", 8e9},
  {"MB/s", 8e6},     {"kB/s", 8e3},    {"B/s", 8},      {"GiB/s", 0x1p33},
  {"MiB/s", 0x1p23}, {"KiB/s", 0x1p13}};

} // namespace

double parse_bandwidth(std::string_view text) {
  if (text == "unlimited" || text == "inf")
    return unlimited;
  double number = 0;
  auto [end, failure]
    = std::from_chars(text.data(), text.data() + text.size(), number);
  auto name = text.substr(static_cast<size_t>(end - text.data()));
  name.remove_prefix(std::min(name.find_first_not_of(' '), name.size()));
  auto unit = std::ranges::find(bandwidth_units, name, &bandwidth_unit::name);
  if (failure != std::errc{} || unit == std::end(bandwidth_units)
      || !std::isfinite(number * unit->bits_per_second))
    throw input_error(fmt::format(
      "'{}' is not a valid bandwidth: expected a number and a unit (kbit/s, "
      "Mbit/s, Gbit/s, kB/s, MB/s, GB/s), such as \"20Mbit/s\", or "
      "\"unlimited\"",
      text));
  auto bits = number * unit->bits_per_second;
  if (bits < 1)
    throw input_error(fmt::format(
      "'{}' is less than 1bit/s; write \"unlimited\" for no limit", text));
  return bits / 8;
}

std::string bandwidth_text(double bytes_per_second) {
  if (bytes_per_second == unlimited)
    return "unlimited";
  auto bits = bytes_per_second * 8;
  const auto* unit = std::begin(bandwidth_units);
  while (unit->bits_per_second > std::max(bits, 1.0))
    ++unit;
  return fmt::format("{:.4g}{}", bits / unit->bits_per_second, unit->name);
}

} // namespace caps
