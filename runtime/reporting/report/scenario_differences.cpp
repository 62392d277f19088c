#include "runtime/reporting/report/scenario_differences.hpp"

#include "runtime/reporting/report/final_metrics.hpp"
#include "runtime/scenario/toml_location.hpp"
#include "runtime/scenario/writer.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <map>
#include <set>
#include <sstream>
#include <string>
#include <vector>

namespace caps {

namespace {

/// Formats a value as `to_toml` does.
std::string scenario_value_text(const toml::node& value) {
  if (auto text = value.as_string())
    return toml_string(text->get());
  if (auto real = value.as_floating_point())
    return toml_real(real->get());
  if (auto array = value.as_array()) {
    std::vector<std::string> items;
    for (const auto& item : *array)
      items.push_back(scenario_value_text(item));
    return fmt::format("[{}]", fmt::join(items, ", "));
  }
  std::ostringstream out;
  out << toml::node_view<const toml::node>{value};
  return out.str();
}

/// Collects all values by their full key: "optimizer.lr",
/// "edge[0].message_loss".
void flatten_scenario(const toml::table& table, const std::string& prefix,
                      std::map<std::string, std::string>& values) {
  for (const auto& [key, value] : table) {
    auto path = prefix + std::string{key.str()};
    if (value.is_table()) {
      flatten_scenario(*value.as_table(), path + ".", values);
    } else if (value.is_array_of_tables()) {
      size_t index = 0;
      for (const auto& entry : *value.as_array())
        flatten_scenario(*entry.as_table(),
                         fmt::format("{}[{}].", path, index++), values);
    } else {
      values[path] = scenario_value_text(value);
    }
  }
}

} // namespace

report_table scenario_differences(std::span<const finished_run> runs) {
  std::vector<report_column> columns{{"key", "key"}};
  for (const auto& name : names_of(runs))
    columns.push_back({name, name});
  report_table result{"differences", "Scenario differences",
                      std::move(columns)};
  std::vector<std::map<std::string, std::string>> all;
  std::set<std::string> keys;
  for (const auto& run : runs) {
    flatten_scenario(parse_toml(run.scenario, run.source.string()), "",
                     all.emplace_back());
    for (const auto& [key, value] : all.back())
      keys.insert(key);
  }
  for (const auto& key : keys) {
    std::set<std::string> values;
    std::vector<report_cell> row{cell_of(key)};
    for (const auto& own : all) {
      auto i = own.find(key);
      row.push_back(cell_of(i == own.end() ? "-" : i->second));
      values.insert(row.back().shown);
    }
    if (key != "name" && values.size() > 1)
      result.add(std::move(row));
  }
  return result;
}

} // namespace caps
