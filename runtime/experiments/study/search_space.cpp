#include "runtime/experiments/study/search_space.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/options.hpp"
#include "messages/base/random_stream.hpp"
#include "messages/fwd.hpp"
#include "runtime/scenario/toml_location.hpp"

#include <fmt/format.h>

#include <cmath>
#include <utility>

namespace caps {

namespace {

[[noreturn]] void fail(const toml::node& x, std::string_view key,
                       const std::string& expected) {
  throw input_error(fmt::format("{}: {}: expected {}, found {}",
                                location_of(x.source()), key, expected,
                                found(x)));
}

/// Formats a value for a key=value override.
std::string value_text(const toml::node& x, std::string_view key) {
  if (auto text = x.value_exact<std::string>())
    return *text;
  if (auto flag = x.value_exact<bool>())
    return *flag ? "true" : "false";
  if (auto whole = x.value_exact<int64_t>())
    return std::to_string(*whole);
  if (auto number = x.value_exact<double>())
    return to_text(*number);
  fail(x, key, "a number, a string or a boolean");
}

std::vector<std::string> values_of(const toml::node& x, std::string_view key) {
  auto items = x.as_array();
  if (items == nullptr || items->empty())
    fail(x, key, "an array of values");
  std::vector<std::string> result;
  for (const auto& item : *items)
    result.push_back(value_text(item, key));
  return result;
}

/// Adds an override to a row and appends it to the row's name: "lr 0.1,
/// momentum 0.9".
void set(study_line& line, std::string_view key, const std::string& value) {
  auto last = key.substr(key.rfind('.') + 1);
  line.name
    += fmt::format("{}{} {}", line.name.empty() ? "" : ", ", last, value);
  line.settings.push_back(fmt::format("{}={}", key, value));
}

/// Samples a value from a range, with three significant digits.
std::string drawn(const toml::table& range, std::string_view key,
                  random_stream& stream) {
  for (const auto& [name, x] : range)
    if (name != "from" && name != "to" && name != "log")
      fail(x, key, "only the keys from, to and log");
  auto from = range["from"].value<double>();
  auto to = range["to"].value<double>();
  auto log = range["log"].value_or(false);
  if (!from || !to || !(*from < *to) || (log && *from <= 0))
    fail(range, key,
         "{from = a, to = b} with a < b, and 0 < a with log = true");
  auto share = stream.uniform();
  auto x = log ? *from * std::pow(*to / *from, share)
               : *from + share * (*to - *from);
  if (range["from"].is_integer() && range["to"].is_integer())
    return fmt::format("{}", std::llround(x));
  return fmt::format("{:.3g}", x);
}

} // namespace

std::vector<study_line> grid_search_rows(const toml::table& grid) {
  std::vector<study_line> result{{}};
  for (const auto& [name, x] : grid) {
    auto values = values_of(x, name.str());
    std::vector<study_line> longer;
    for (const auto& line : result)
      for (const auto& value : values) {
        longer.push_back(line);
        set(longer.back(), name.str(), value);
      }
    result = std::move(longer);
  }
  return result;
}

std::vector<study_line> random_search_rows(const toml::table& ranges,
                                           int64_t draws, uint64_t seed) {
  random_stream stream{seed, no_node, "search"};
  std::vector<study_line> result;
  for (int64_t i = 0; i < draws; ++i) {
    auto& line = result.emplace_back();
    for (const auto& [name, x] : ranges) {
      if (auto range = x.as_table()) {
        set(line, name.str(), drawn(*range, name.str(), stream));
        continue;
      }
      auto values = values_of(x, name.str());
      set(line, name.str(), values[stream.below(values.size())]);
    }
  }
  return result;
}

} // namespace caps
