#include "runtime/scenario/overrides.hpp"

#include "messages/base/errors.hpp"
#include "runtime/scenario/toml_file.hpp"

#include <fmt/format.h>

#include <sstream>

namespace caps {

namespace {

void flatten_table(const toml::table& table, const std::string& prefix,
                   std::map<std::string, std::string>& result) {
  for (const auto& [name, value] : table) {
    auto key = prefix + std::string{name.str()};
    if (auto nested = value.as_table()) {
      flatten_table(*nested, key + ".", result);
    } else {
      std::ostringstream text;
      text << toml::toml_formatter{value};
      result[key] = text.str();
    }
  }
}

} // namespace

toml::table parse_setting(const std::string& setting) {
  auto equals = setting.find('=');
  if (equals == std::string::npos || equals == 0)
    throw input_error(fmt::format(
      "--set {}: expected key=value, such as --set optimizer.lr=0.1", setting));
  // Truncate long settings in error messages.
  constexpr size_t shown_max = 200;
  auto origin = "--set " + setting.substr(0, shown_max)
                + (setting.size() > shown_max ? "..." : "");
  auto key = setting.substr(0, equals);
  auto value = setting.substr(equals + 1);
  try {
    return parse_toml(key + " = " + value, origin);
  } catch (const input_error&) {
    if (value.find_first_of("\"'\n\\") == std::string::npos) {
      try {
        return parse_toml(key + " = \"" + value + "\"", origin);
      } catch (const input_error&) {
        // The key is invalid too: report the original error.
      }
    }
    throw;
  }
}

std::map<std::string, std::string>
assigned_values(const std::vector<std::string>& settings) {
  std::map<std::string, std::string> result;
  for (const auto& setting : settings)
    flatten_table(parse_setting(setting), "", result);
  return result;
}

void reject_settings(const std::vector<std::string>& settings,
                     const std::vector<std::string>& keys,
                     std::string_view reason) {
  for (const auto& [assigned, value] : assigned_values(settings))
    for (const auto& key : keys)
      if (assigned == key || assigned.starts_with(key + "."))
        throw input_error(fmt::format("--set {}: {}", assigned, reason));
}

} // namespace caps
