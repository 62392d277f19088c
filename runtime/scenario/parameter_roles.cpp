#include "runtime/scenario/parameter_roles.hpp"

#include "messages/base/errors.hpp"

#include <fmt/format.h>
#include <toml++/toml.h>

#include <map>
#include <utility>

namespace caps {

namespace {

constexpr auto roles_key = "model.parameter_roles";

/// Adds the patterns in `node`. TOML reads an unquoted name with dots as nested
/// tables.
void add_role_patterns(const toml::node& node, const std::string& pattern,
                       std::map<std::string, parameter_role>& result) {
  if (const auto* table = node.as_table()) {
    auto prefix = pattern.empty() ? "" : pattern + ".";
    for (const auto& [key, value] : *table)
      add_role_patterns(value, prefix + std::string{key.str()}, result);
  } else if (const auto* role = node.as_string()) {
    result[pattern] = parse_parameter_role(role->get());
  } else {
    throw input_error(fmt::format(
      "{}: expected the name of a role for '{}', such as \"output\"", roles_key,
      pattern));
  }
}

} // namespace

std::shared_ptr<const parameter_layout>
with_parameter_roles(parameter_layout layout, const std::string& overrides) {
  std::map<std::string, parameter_role> roles;
  add_role_patterns(toml::parse("x = " + overrides).at("x"), "", roles);
  std::map<size_t, std::string> pattern_of;
  for (const auto& [pattern, role] : roles)
    for (auto i : layout.matching(pattern, roles_key)) {
      const auto& x = layout.entries()[i];
      const auto& first = pattern_of.try_emplace(i, pattern).first->second;
      if (roles.at(first) != role)
        throw input_error(
          fmt::format("{}: '{}' and '{}' give '{}' different roles; narrow one "
                      "of the patterns",
                      roles_key, first, pattern, x.name));
      if (role <= parameter_role::convolution && x.shape.size() < 2)
        throw input_error(fmt::format(
          "{}: '{}' has the shape {}, but a {} needs at least two dimensions; "
          "narrow the pattern '{}'",
          roles_key, x.name, shape_text(x.shape), to_text(role), pattern));
      layout.override_role(i, role);
    }
  return std::make_shared<const parameter_layout>(std::move(layout));
}

} // namespace caps
