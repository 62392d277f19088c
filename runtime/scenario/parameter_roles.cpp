// Applies `model.parameter_roles`, which overrides the roles of the parameters
// that match glob patterns. A role says what a tensor is for, such as
// "embedding" or "bias", so that optimizers and compressors can treat it
// accordingly. `model.tensors` shares the parser of the pattern table.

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
void add_patterns(const toml::node& node, const std::string& pattern,
                  std::map<std::string, const toml::node*>& result) {
  if (const auto* table = node.as_table()) {
    auto prefix = pattern.empty() ? "" : pattern + ".";
    for (const auto& [key, value] : *table)
      add_patterns(value, prefix + std::string{key.str()}, result);
  } else {
    result[pattern] = &node;
  }
}

} // namespace

std::map<std::string, std::string> parse_patterns(const std::string& table,
                                                  std::string_view key,
                                                  std::string_view kind,
                                                  std::string_view example) {
  // An inline table is no TOML document, so give it a key.
  auto document = toml::parse("x = " + table);
  std::map<std::string, const toml::node*> values;
  add_patterns(document.at("x"), "", values);
  std::map<std::string, std::string> result;
  for (const auto& [pattern, value] : values) {
    if (!value->is_string())
      throw input_error(
        fmt::format("{}: expected the name of a {} for '{}', such as \"{}\"",
                    key, kind, pattern, example));
    result[pattern] = value->as_string()->get();
  }
  return result;
}

std::shared_ptr<const parameter_layout>
with_parameter_roles(parameter_layout layout, const std::string& overrides) {
  std::map<std::string, parameter_role> roles;
  for (const auto& [pattern, name] :
       parse_patterns(overrides, roles_key, "role", "output"))
    roles[pattern] = parse_parameter_role(name);
  // TOML tables have no order, so no pattern can take precedence. Remember the
  // first match of each parameter, to refuse patterns that disagree.
  std::map<size_t, std::string> pattern_of;
  for (const auto& [pattern, role] : roles)
    for (auto i : layout.matching(pattern, roles_key)) {
      const auto& parameter = layout.entries()[i];
      const auto& first = pattern_of.try_emplace(i, pattern).first->second;
      if (roles.at(first) != role)
        throw input_error(
          fmt::format("{}: '{}' and '{}' give '{}' different roles; narrow one "
                      "of the patterns",
                      roles_key, first, pattern, parameter.name));
      // The roles up to `convolution` denote matrices.
      if (role <= parameter_role::convolution && parameter.shape.size() < 2)
        throw input_error(fmt::format(
          "{}: '{}' has the shape {}, but a {} needs at least two dimensions; "
          "narrow the pattern '{}'",
          roles_key, parameter.name, shape_text(parameter.shape), to_text(role),
          pattern));
      layout.override_role(i, role);
    }
  return std::make_shared<const parameter_layout>(std::move(layout));
}

} // namespace caps
