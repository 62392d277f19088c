// Expands the options `compare --vary key=a,b` into all combinations of their
// values.

#include "runtime/experiments/analysis/variants.hpp"

#include "messages/base/errors.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

namespace caps {

namespace {

/// Splits `text` at the commas outside of quotes, brackets and braces.
std::vector<std::string> split_toml_values(std::string_view text) {
  std::vector<std::string> result{""};
  int depth = 0;
  char quote = 0;
  for (auto c : text) {
    if (quote != 0)
      quote = c == quote ? '\0' : quote;
    else if (c == '"' || c == '\'')
      quote = c;
    else if (c == '[' || c == '{')
      ++depth;
    else if (c == ']' || c == '}')
      --depth;
    if (c == ',' && depth == 0 && quote == 0)
      result.emplace_back();
    else if (c != ' ' || !result.back().empty())
      result.back() += c;
  }
  return result;
}

} // namespace

std::vector<variant> variants_of(const std::vector<std::string>& varied) {
  std::vector<variant> result(1);
  std::set<std::string> keys;
  for (const auto& option : varied) {
    auto equals = option.find('=');
    auto values = split_toml_values(option.substr(equals + 1));
    if (equals == std::string::npos || std::ranges::count(values, "") > 0)
      throw input_error(fmt::format("--vary {}: expected key=value,value, such "
                                    "as protocol.name=diloco,dsgd",
                                    option));
    auto key = option.substr(0, equals);
    if (!keys.insert(key).second)
      throw input_error(
        fmt::format("--vary {}: list all values in one option", key));
    // Extend each combination so far by each value of this key.
    for (const auto& earlier : std::exchange(result, {}))
      for (const auto& value : values)
        result.emplace_back(earlier).settings.push_back(key + '=' + value);
  }
  return result;
}

std::string value_of_setting(const std::string& setting) {
  auto value = setting.substr(setting.find('=') + 1);
  auto is_quoted = value.size() > 1 && value.front() == value.back()
                   && (value.front() == '"' || value.front() == '\'');
  return is_quoted ? value.substr(1, value.size() - 2) : value;
}

} // namespace caps
