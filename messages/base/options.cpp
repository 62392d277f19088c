// Converts the values of scenario options to and from text: numbers, and
// durations such as "30ms".

#include "messages/base/options.hpp"

#include "messages/base/errors.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>

namespace caps {

namespace {

struct unit {
  std::string_view name;
  int64_t nanoseconds;
};

// Largest first: to_text takes the first that divides the time.
constexpr std::array units{
  unit{"h", 3'600'000'000'000},
  unit{"min", 60'000'000'000},
  unit{"s", 1'000'000'000},
  unit{"ms", 1'000'000},
  unit{"us", 1'000},
  unit{"ns", 1},
};

} // namespace

std::string to_text(double value) {
  if (std::isnan(value))
    return "nan";  // ignore the sign
  char buffer[32]; // holds any double
  return {buffer, std::to_chars(buffer, std::end(buffer), value).ptr};
}

std::string to_text(std::chrono::nanoseconds time) {
  if (time.count() == 0)
    return "0s";
  for (const auto& known : units)
    if (time.count() % known.nanoseconds == 0)
      return std::to_string(time.count() / known.nanoseconds)
             + std::string{known.name};
  return std::to_string(time.count()) + "ns";
}

std::chrono::nanoseconds parse_duration(std::string_view text) {
  double number = 0;
  auto last = text.data() + text.size();
  auto [end, failure] = std::from_chars(text.data(), last, number);
  std::string_view name{end, last};
  while (name.starts_with(' '))
    name.remove_prefix(1);
  auto known = std::ranges::find(units, name, &unit::name);
  if (failure != std::errc{} || !std::isfinite(number) || number < 0
      || known == units.end())
    throw input_error("'" + std::string{text}
                      + "' is not a valid duration: expected a number and a "
                        "unit (ns, us, ms, s, min, h), such as \"30ms\"");
  auto count = std::round(number * static_cast<double>(known->nanoseconds));
  if (count > static_cast<double>(duration_max.count()))
    throw input_error("'" + std::string{text}
                      + "' exceeds the maximum of 30 years ("
                      + to_text(duration_max) + ")");
  return std::chrono::nanoseconds{static_cast<int64_t>(count)};
}

} // namespace caps
