// Adds a protocol's defaults to the TOML document of a scenario.

#include "runtime/scenario/protocol_defaults.hpp"

#include "runtime/scenario/toml_file.hpp"
#include "runtime/scenario/writer.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

namespace caps {

namespace {

/// The other tables describe the data, the hardware and the outputs, or name
/// code. They are the user's alone.
constexpr std::array<std::string_view, 4> tables_with_defaults{
  "topology", "communication", "optimizer", "protocol"};

toml::table defaults_of(const scenario& selected) {
  auto result
    = parse_toml(selected.protocol.factory()->scenario_defaults(selected.nodes),
                 protocol_defaults_origin);
  for (const auto& [name, table] : result)
    if (!table.is_table()
        || !std::ranges::contains(tables_with_defaults, name.str()))
      throw input_error(fmt::format(
        "{}: scenario_defaults: cannot set '{}'; only keys of [{}] can have "
        "defaults",
        selected.protocol.name(), name.str(),
        fmt::join(tables_with_defaults, "], [")));
  return result;
}

/// Whether both exist and are equal. An integer equals the same real number.
bool is_same_value(const toml::node* first, const toml::node* second) {
  if (first == nullptr || second == nullptr)
    return false;
  if (first->is_number() && second->is_number())
    return first->value<double>() == second->value<double>();
  return toml::array{*first} == toml::array{*second};
}

bool selects_other_component(const toml::table& given,
                             const toml::table& defaults) {
  return std::ranges::any_of(std::array{"kind", "name"}, [&](auto selector) {
    return given.contains(selector) && defaults.contains(selector)
           && !is_same_value(given.get(selector), defaults.get(selector));
  });
}

} // namespace

void add_protocol_defaults(toml::table& source, const scenario& selected,
                           source_map& locations) {
  for (auto&& [name, table] : defaults_of(selected)) {
    auto& defaults = *table.as_table();
    auto given = source.emplace<toml::table>(name).first->second.as_table();
    if (given == nullptr || selects_other_component(*given, defaults))
      continue;
    for (auto&& [key, value] : defaults) {
      // A resolved scenario repeats the defaults, which changes nothing.
      auto is_absent = !given->contains(key);
      if (is_absent || is_same_value(given->get(key), &value))
        locations.mark_default(fmt::format("{}.{}", name.str(), key.str()));
      if (is_absent) // a copy would lose its source location
        given->insert(key, std::move(value));
    }
  }
}

void remove_inherited_defaults(toml::table& source, const scenario& selected,
                               const scenario& parent,
                               const components& registry) {
  auto general
    = parse_toml(to_toml(scenario{registry}), protocol_defaults_origin);
  const auto before = defaults_of(parent);
  const auto after = defaults_of(selected);
  auto remove = [&](std::string_view name, std::string_view key) {
    auto given = source[name][key].node();
    auto general_value = general[name][key].node();
    auto inherited = before[name][key].node();
    if (!is_same_value(given, inherited ? inherited : general_value)
        || location_of(given->source()).starts_with("--set"))
      return;
    auto& table = *source[name].as_table();
    table.erase(key);
    // Name the general default if the new protocol has none. The reader then
    // ignores the options of the component that it replaces.
    if (general_value != nullptr && !after[name][key])
      table.insert(key, std::move(*general_value));
  };
  for (const auto* defaults : {&before, &after})
    for (const auto& [name, table] : *defaults)
      for (const auto& [key, value] : *table.as_table())
        remove(name.str(), key.str());
}

} // namespace caps
