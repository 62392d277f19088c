#include "runtime/scenario/tensor_policies.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/name_list.hpp"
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

/// A parameter, buffer or constant as patterns see it.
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
    if (default_policy == frozen)
      return policy == frozen ? std::optional{frozen} : std::nullopt;
    if (default_policy == shared)
      return policy == averaged || policy == local ? std::nullopt
                                                   : std::optional{policy};
    if (policy == frozen || (policy == averaged && !is_averageable))
      return std::nullopt;
    return policy == personal ? local : policy;
  }
};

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
  for (const auto& x : layout.entries()) {
    auto names = x.aliases;
    names.insert(names.begin(), x.name);
    result.push_back(
      {std::move(names), std::string{to_text(x.role)}, tensor_policy::shared});
    if (x.role == parameter_role::norm_weight)
      norm_layers.insert(module_prefix(x.name));
  }
  for (const auto& x : layout.buffers()) // also layers without parameters
    if (x.name == module_prefix(x.name) + "running_var")
      norm_layers.insert(module_prefix(x.name));
  for (const auto& x : layout.buffers()) {
    auto is_norm = norm_layers.contains(module_prefix(x.name));
    result.push_back({{x.name},
                      is_norm ? "norm_buffer" : "buffer",
                      x.policy,
                      x.is_averageable});
  }
  for (const auto& x : layout.frozen())
    result.push_back({{x.name}, "", tensor_policy::frozen});
  return result;
}

bool pattern_matches(const std::string& pattern, const policy_subject& x) {
  constexpr std::string_view role_prefix = "role:";
  if (pattern.starts_with(role_prefix))
    return ::fnmatch(&pattern[role_prefix.size()], x.role.c_str(), 0) == 0;
  return std::ranges::any_of(x.names, [&](const std::string& name) {
    return ::fnmatch(pattern.c_str(), name.c_str(), 0) == 0;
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
  for (const auto& x : subjects) {
    if (pattern_matches(pattern, x)) {
      result.matches.push_back(names.size());
      applies = applies || x.policy_for(policy);
    }
    names.push_back(x.names.front());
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

/// Returns the policy that `rules` give to the subject at `index`; `shared`,
/// which for a buffer means its default, if none does.
tensor_policy chosen_policy(const std::vector<policy_rule>& rules,
                            const policy_subject& subject, size_t index) {
  std::vector<const policy_rule*> candidates;
  for (const auto& rule : rules)
    if (std::ranges::binary_search(rule.matches, index)
        && subject.policy_for(rule.policy))
      candidates.push_back(&rule);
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
