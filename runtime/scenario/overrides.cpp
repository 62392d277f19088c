// Parses, checks and generates the `key=value` settings that override a
// scenario. They come from `--set`. `settings_between` generates them from the
// difference of two scenarios, so that a report can show the faster hardware
// that it has tried as a command line.

#include "runtime/scenario/overrides.hpp"

#include "messages/base/errors.hpp"
#include "runtime/scenario/toml_file.hpp"
#include "runtime/scenario/writer.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <iterator>
#include <optional>
#include <set>
#include <sstream>

namespace caps {

namespace {

std::string toml_text(const toml::node& value) {
  std::ostringstream text;
  text << toml::toml_formatter{value};
  return text.str();
}

/// Like `toml_text`, but as a person would write it.
/// @param is_nested whether a string needs its quotes
std::string setting_text(const toml::node& value, bool is_nested = false) {
  if (auto text = value.value_exact<std::string>())
    return is_nested ? toml_string(*text) : *text;
  if (const auto* items = value.as_array()) {
    std::vector<std::string> texts;
    for (const auto& item : *items)
      texts.push_back(setting_text(item, /*is_nested=*/true));
    return fmt::format("[{}]", fmt::join(texts, ","));
  }
  return value.is_floating_point() ? to_text(value.value_or(0.0))
                                   : toml_text(value);
}

/// Returns the defaults of the entries of the array of tables `name`: [[node]],
/// [[edge]], [[host]] or [[site]]. They repeat those that `scenario::visit`
/// sets.
toml::table entry_defaults(const toml::table& scenario, std::string_view name) {
  if (name == "node" || name == "edge")
    return *scenario[name == "node" ? "compute" : "link"].as_table();
  toml::table result{{"latency", "0s"}, {"packet_loss", 0.0}};
  for (auto key : {"uplink", "downlink"})
    result.insert(key, name == "host" ? scenario["network"][key].value_or("")
                                      : "unlimited");
  return result;
}

/// Returns the setting that replaces an array of tables, without the keys that
/// have their defaults.
std::string array_setting(const toml::table& scenario, std::string_view name) {
  std::vector<std::string> entries;
  const auto defaults = entry_defaults(scenario, name);
  if (const auto* tables = scenario[name].as_array())
    for (const auto& table : *tables) {
      std::vector<std::string> keys;
      for (const auto& [key, value] : *table.as_table())
        if (const auto* common = defaults.get(key);
            setting_text(value) != (common ? setting_text(*common) : ""))
          keys.push_back(fmt::format("{}={}", key.str(),
                                     setting_text(value, /*is_nested=*/true)));
      entries.push_back(fmt::format("{{{}}}", fmt::join(keys, ",")));
    }
  return fmt::format("{}=[{}]", name, fmt::join(entries, ","));
}

/// Returns a setting such as "node.3.slowdown=1" for each change in [[node]].
std::set<std::string> node_settings(const toml::table& before,
                                    const toml::table& after) {
  std::set<std::string> result;
  for (size_t i = 0; auto entry = after["node"][i]; ++i)
    for (const auto& [key, common] : *after["compute"].as_table())
      if (auto own = entry[key.str()]; own || before["node"][i][key.str()]) {
        const auto* old = before["node"][i][key.str()].node();
        auto text = setting_text(own ? *own.node() : common);
        if (old == nullptr || setting_text(*old) != text)
          result.insert(fmt::format("node.{}.{}={}", entry["id"].value_or(0),
                                    key.str(), text));
      }
  return result;
}

/// Returns the settings for the changes in the array of tables `name`. A few
/// changes of nodes get a setting each. Otherwise a setting such as
/// "site.uplink=1Gbit/s" applies to every entry. If entries were added or need
/// different values, one setting replaces the whole array instead.
std::set<std::string> array_settings(const toml::table& before,
                                     const toml::table& after,
                                     std::string_view name) {
  constexpr size_t node_settings_max = 4;
  if (name == "node")
    if (auto own = node_settings(before, after);
        own.size() <= node_settings_max)
      return own;
  const auto* old_tables = before[name].as_array();
  const auto* tables = after[name].as_array();
  if (old_tables->size() != tables->size())
    return {array_setting(after, name)};
  // An entry lacks the keys that it inherits. Those need no setting, because
  // they follow the table that they come from.
  auto text_of
    = [name](const toml::table& scenario, size_t i, std::string_view key) {
        const auto* value = scenario[name][i][key].node();
        return value ? std::optional{setting_text(*value)} : std::nullopt;
      };
  std::set<std::string_view> changed;
  for (size_t i = 0; i < tables->size(); ++i)
    for (const auto* version : {old_tables, tables})
      for (const auto& [key, value] : *(*version)[i].as_table())
        if (text_of(before, i, key) != text_of(after, i, key))
          changed.insert(key);
  std::set<std::string> result;
  for (auto key : changed) {
    auto first = text_of(after, 0, key);
    for (size_t i = 0; i < tables->size(); ++i)
      if (!first || text_of(after, i, key) != first)
        return {array_setting(after, name)};
    result.insert(fmt::format("{}.{}={}", name, key, *first));
  }
  return result;
}

void flatten_table(const toml::table& table, const std::string& prefix,
                   std::map<std::string, std::string>& result) {
  for (const auto& [name, value] : table) {
    auto key = prefix + std::string{name.str()};
    if (auto nested = value.as_table())
      flatten_table(*nested, key + ".", result);
    else
      result[key] = toml_text(value);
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
    // The shell removes quotes, so try the value again as a string.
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

std::string to_setting(toml::table layer) {
  // A setting is a table with one key, whose braces are left out.
  layer.is_inline(true);
  std::ostringstream out;
  out << toml::toml_formatter{layer, toml::format_flags::allow_unicode_strings};
  auto text = out.str();
  return text.substr(2, text.size() - 4);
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

std::vector<std::string> settings_between(std::string_view before,
                                          std::string_view after) {
  const auto old_tables = parse_toml(before, "scenario");
  const auto tables = parse_toml(after, "scenario");
  std::vector<std::string> result;
  for (const auto& [name, old] : old_tables) {
    if (old.is_array_of_tables())
      std::ranges::copy(array_settings(old_tables, tables, name),
                        std::back_inserter(result));
    if (!old.is_table())
      continue;
    for (const auto& [key, value] : *old.as_table())
      if (auto text = setting_text(*tables[name][key].node());
          text != setting_text(value))
        result.push_back(fmt::format("{}.{}={}", name.str(), key.str(), text));
  }
  return result;
}

} // namespace caps
