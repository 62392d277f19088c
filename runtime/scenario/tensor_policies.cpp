// Decides for each tensor of a model whether the nodes share it, keep it to
// themselves or freeze it, from the patterns of `model.tensors`. A parameter is
// shared, frozen, or personal: each node trains its own. A buffer is averaged
// between nodes, or local to each.

#include "runtime/scenario/tensor_policies.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/name_list.hpp"
#include "models/tensor/name_pattern.hpp"
#include "runtime/scenario/parameter_roles.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include <fnmatch.h>

namespace caps {

namespace {

constexpr auto tensors_key = "model.tensors";

/// A parameter, buffer or constant, with the names and role that a pattern can
/// match.
struct policy_subject {
  /// The name and its aliases.
  std::vector<std::string> names;
  std::string role;
  tensor_policy default_policy;
  bool is_averageable = false;

  /// Returns the policy that this tensor gets from a pattern with `policy`;
  /// none if that does not apply to such a tensor.
  std::optional<tensor_policy> policy_for(tensor_policy policy) const {
    using enum tensor_policy;
    // The default tells the kind of tensor: constants are frozen, parameters
    // are shared, and all others are buffers.
    if (default_policy == frozen)
      return policy == frozen ? std::optional{frozen} : std::nullopt;
    if (default_policy == shared)
      return policy == averaged || policy == local ? std::nullopt
                                                   : std::optional{policy};
    if (policy == frozen || (policy == averaged && !is_averageable))
      return std::nullopt;
    // For a buffer, "personal" means that it stays on its node.
    return policy == personal ? local : policy;
  }
};

/// One entry of `model.tensors`, such as "head.*" = "personal".
struct policy_rule {
  std::string pattern;
  tensor_policy policy;
  /// Indices of the subjects that the pattern matches, ascending.
  std::vector<size_t> matches{};

  bool is_narrower_than(const policy_rule& other) const {
    return matches.size() < other.matches.size()
           && std::ranges::includes(other.matches, matches);
  }
};

/// Returns the prefix of a tensor's name, with the last dot.
std::string module_prefix(const std::string& name) {
  return name.substr(0, name.rfind('.') + 1);
}

/// Lists the parameters, then the buffers, then the constants.
std::vector<policy_subject> policy_subjects(const parameter_layout& layout) {
  std::vector<policy_subject> result;
  std::set<std::string> norm_layers;
  for (const auto& parameter : layout.entries()) {
    auto names = parameter.aliases;
    names.insert(names.begin(), parameter.name);
    result.push_back({std::move(names), std::string{to_text(parameter.role)},
                      tensor_policy::shared});
    if (parameter.role == parameter_role::norm_weight)
      norm_layers.insert(module_prefix(parameter.name));
  }
  for (const auto& buffer : layout.buffers()) // also layers without parameters
    if (buffer.name == module_prefix(buffer.name) + "running_var")
      norm_layers.insert(module_prefix(buffer.name));
  for (const auto& buffer : layout.buffers()) {
    auto is_norm = norm_layers.contains(module_prefix(buffer.name));
    result.push_back({{buffer.name},
                      is_norm ? "norm_buffer" : "buffer",
                      buffer.policy,
                      buffer.is_averageable});
  }
  for (const auto& constant : layout.frozen())
    result.push_back({{constant.name}, "", tensor_policy::frozen});
  return result;
}

bool pattern_matches(const std::string& pattern,
                     const policy_subject& subject) {
  constexpr std::string_view role_prefix = "role:";
  if (pattern.starts_with(role_prefix))
    return ::fnmatch(&pattern[role_prefix.size()], subject.role.c_str(), 0)
           == 0;
  return std::ranges::any_of(subject.names, [&](const std::string& name) {
    return matches_tensor_name(pattern, name);
  });
}

tensor_policy parse_tensor_policy(const std::string& text) {
  const auto& names = tensor_policy_names;
  auto i = std::ranges::find(names, text);
  if (i == names.end())
    throw input_error(fmt::format("{}: unknown policy '{}'; known: {}",
                                  tensors_key, text, fmt::join(names, ", ")));
  return static_cast<tensor_policy>(i - names.begin());
}

/// Describes the tensors that can have `policy`, for an error message.
std::string_view scope_of(tensor_policy policy) {
  switch (policy) {
    case tensor_policy::averaged:
      return "finite floating-point buffers that training changes";
    case tensor_policy::local:
      return "buffers that training changes; parameters can be \"personal\"";
    case tensor_policy::frozen:
      return "parameters";
    default:
      return "tensors that the model does not freeze";
  }
}

policy_rule make_policy_rule(const std::string& pattern, tensor_policy policy,
                             const std::vector<policy_subject>& subjects) {
  policy_rule result{pattern, policy};
  std::vector<std::string> names;
  auto applies = false;
  for (const auto& subject : subjects) {
    if (pattern_matches(pattern, subject)) {
      result.matches.push_back(names.size());
      applies = applies || subject.policy_for(policy);
    }
    names.push_back(subject.names.front());
  }
  if (result.matches.empty())
    throw input_error(
      fmt::format("'{}' in {} matches no tensor; the model has {}", pattern,
                  tensors_key, name_list(names)));
  if (!applies)
    throw input_error(fmt::format(
      "'{}' in {} has no effect on '{}' and its other matches: \"{}\" applies "
      "only to {}",
      pattern, tensors_key, names[result.matches.front()], to_text(policy),
      scope_of(policy)));
  return result;
}

/// Returns the policy that `rules` give to the subject at `index`. Without a
/// matching rule it returns `shared`, which leaves a buffer at its default.
tensor_policy chosen_policy(const std::vector<policy_rule>& rules,
                            const policy_subject& subject, size_t index) {
  std::vector<const policy_rule*> candidates;
  for (const auto& rule : rules)
    if (std::ranges::binary_search(rule.matches, index)
        && subject.policy_for(rule.policy))
      candidates.push_back(&rule);
  // Skip each rule that a narrower one overrides. The remaining rules must
  // agree, because a TOML table has no order that could break a tie.
  const policy_rule* chosen = nullptr;
  for (auto rule : candidates) {
    if (std::ranges::any_of(candidates, [rule](const policy_rule* other) {
          return other->is_narrower_than(*rule);
        }))
      continue;
    if (chosen != nullptr
        && subject.policy_for(chosen->policy)
             != subject.policy_for(rule->policy))
      throw input_error(fmt::format(
        "{}: '{}' and '{}' give '{}' different policies; narrow one of the "
        "patterns",
        tensors_key, chosen->pattern, rule->pattern, subject.names.front()));
    chosen = rule;
  }
  return chosen != nullptr ? *subject.policy_for(chosen->policy)
                           : tensor_policy::shared;
}

} // namespace

tensor_policies resolve_tensor_policies(const parameter_layout& layout,
                                        const std::string& table) {
  auto subjects = policy_subjects(layout);
  std::vector<policy_rule> rules;
  for (const auto& [pattern, name] :
       parse_patterns(table, tensors_key, "policy", "personal"))
    rules.push_back(
      make_policy_rule(pattern, parse_tensor_policy(name), subjects));
  tensor_policies result{{}, layout.buffers()};
  size_t index = 0;
  for (; index < layout.entries().size(); ++index)
    result.parameters.push_back(chosen_policy(rules, subjects[index], index));
  for (auto& buffer : result.buffers) {
    auto policy = chosen_policy(rules, subjects[index], index);
    if (policy != tensor_policy::shared)
      buffer.policy = policy;
    // A buffer that a pattern makes local never leaves its node. One that is
    // local only by default, such as a counter, may still be copied.
    buffer.is_private = policy == tensor_policy::local;
    ++index;
  }
  if (std::ranges::count(result.parameters, tensor_policy::frozen)
      == std::ssize(result.parameters))
    throw input_error(fmt::format(
      "{} leaves no shared parameter and no personal one; narrow the patterns",
      tensors_key));
  return result;
}

} // namespace caps
