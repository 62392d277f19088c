#include "runtime/scenario/aliases.hpp"

#include "messages/base/errors.hpp"
#include "runtime/scenario/toml_location.hpp"

#include <fmt/format.h>

#include <utility>

namespace caps {

namespace {

/// Append new rows. Each row sees the result of the rows above it.
constexpr scenario_alias alias_table[] = {
  {"swaps", "communication"},
  {"communication.step", "communication.mode"},
  {"communication.mode=round_step", "auto"},
  {.from = "communication.mode=async_step",
   .to = "async",
   .old_behavior = R"(mode = "overlap", dual_relaxation = 1.0)"},
  {"arithmetic", "cpu_kernels"},
  {"schedule", "lr_schedule"},
  {"compute.factor", "compute.slowdown"},
  {"node.factor", "node.slowdown"},
  {"training.batch", "training.batch_size"},
  {"training.same_start", "model.shared_init"},
  {"training.start", "model.init_from"},
  {"training.start_digest", "model.init_from_digest"},
  {"data.train_length", "data.samples_per_node"},
  {"evaluation.test_length", "evaluation.test_samples"},
  {"evaluation.chunk", "evaluation.batch_size"},
  {"evaluation.top", "evaluation.top_k"},
  {"membership.views", "membership.elastic"},
  {"membership.deadline", "membership.failure_timeout"},
  {"membership.data=share", "redistribute"},
  {"membership.state_from=neighbour", "neighbor"},
  {"edge.both_ways", "edge.bidirectional"},
  {"fault.for", "fault.duration"},
  // Component options are conditional, since plugins may use the same names.
  {"lr_schedule.every", "lr_schedule.step_size", "lr_schedule.kind=step"},
  {"data.test_share", "data.test_fraction",
   "data.name=npz|safetensors|csv|image_folder|text|tiny_shakespeare"},
  {"data.deviation", "data.std", "data.name=npz|safetensors|csv|image_folder"},
  {"topology.one_way", "topology.directed", "topology.kind=exponential|edges"},
  {"topology.rewired", "topology.rewire_probability",
   "topology.kind=small_world"},
  {"topology.peers", "topology.max_degree", "topology.kind=base_k"},
  {"topology.sides", "topology.grid_shape", "topology.kind=hamming"},
  {"communication.peers", "communication.max_degree",
   "communication.kind=base_k"},
  {"communication.sides", "communication.grid_shape",
   "communication.kind=moshpit"},
  {"protocol.share", "protocol.ratio", "protocol.name=sparta|choco_sgd"},
  {"protocol.share", "protocol.ratio", "protocol.compressor=top_k|random_k"},
  {"protocol.values", "protocol.precision", "protocol.name=choco_sgd"},
  {"protocol.values", "protocol.precision",
   "protocol.compressor=top_k|random_k|caps"},
  {"protocol.residual", "protocol.error_feedback",
   "protocol.compressor=top_k|random_k|half|quantize8|quantize4|sign|caps"},
  {"optimizer.trust", "optimizer.trust_coefficient", "optimizer.name=lars"},
  {"protocol.outer_trust", "protocol.outer_trust_coefficient",
   "protocol.outer=lars"},
  {"link.drop", "link.message_loss"},
  {"edge.drop", "edge.message_loss"},
};

constexpr scenario_alias study_alias_table[] = {
  {"value", "metric"},
  {"also", "secondary"},
  {"secondary.value", "secondary.metric"},
  {"table.draws", "table.trials"},
};

constexpr scenario_alias hosts_alias_table[] = {
  {"wait", "join_timeout"},
};

struct command_alias {
  /// The command whose argument is renamed; empty to rename a command.
  std::string_view command;
  std::string_view from;
  std::string_view to;
};

constexpr command_alias command_alias_table[] = {
  {"", "storm", "chaos"},
  {"", "twin", "calibrate"},
  {"", "conform", "test-protocol"},
  {"test-protocol", "--limit", "--timeout"},
  {"evaluate", "--samples-of", "--split"},
  {"evaluate", "--batch", "--batch-size"},
  {"evaluate", "--top", "--top-k"},
  {"landscape", "--samples-of", "--split"},
  {"landscape", "--of", "--trajectory"},
  {"race", "--play", "--simulate"},
  {"list", "swaps", "communication"},
};

/// Splits at the first separator; the second part is empty if there is none.
std::pair<std::string_view, std::string_view> split_once(std::string_view text,
                                                         char separator) {
  auto i = text.find(separator);
  if (i == text.npos)
    return {text, {}};
  return {text.substr(0, i), text.substr(i + 1)};
}

/// Splits "table.key". The table of a top-level key is empty.
std::pair<std::string_view, std::string_view>
split_key_path(std::string_view path) {
  auto [first, second] = split_once(path, '.');
  return second.empty() ? std::pair{second, first} : std::pair{first, second};
}

/// Returns the named table, the entries of the named array, or the root.
std::vector<toml::table*> tables_named(toml::table& root,
                                       std::string_view name) {
  if (name.empty())
    return {&root};
  if (auto table = root[name].as_table())
    return {table};
  std::vector<toml::table*> result;
  if (auto entries = root[name].as_array())
    for (auto& entry : *entries)
      if (entry.is_table())
        result.push_back(entry.as_table());
  return result;
}

/// Returns the named table, which is created at `source` if necessary.
toml::table& destination_table(toml::table& root, std::string_view name,
                               const toml::source_region& source) {
  if (name.empty())
    return root;
  // Only the parser can give a table a source location.
  auto empty = parse_toml("", source.path ? *source.path : "");
  auto& node
    = root.insert(toml::key{name, source}, std::move(empty)).first->second;
  if (!node.is_table())
    throw input_error(fmt::format("{0}: {1}: expected a table [{1}], found {2}",
                                  location_of(node.source()), name,
                                  found(node)));
  return *node.as_table();
}

std::vector<std::string> apply_key_alias(toml::table& root,
                                         const scenario_alias& alias) {
  auto [old_table, old_key] = split_key_path(alias.from);
  auto [new_table, new_key] = split_key_path(alias.to);
  std::vector<std::string> warnings;
  for (auto table : tables_named(root, old_table)) {
    auto old = table->find(old_key);
    if (old == table->end())
      continue;
    auto source = old->first.source();
    auto& target = new_table == old_table
                     ? *table
                     : destination_table(root, new_table, source);
    if (auto other = target.get(new_key))
      throw input_error(fmt::format(
        "{0}: '{1}' is the deprecated name of '{2}', which is also given at "
        "{3}; use only '{2}'",
        location_of(source), alias.from, alias.to,
        location_of(other->source())));
    target.insert(toml::key{new_key, source}, std::move(old->second));
    table->erase(old_key);
    warnings.push_back(fmt::format("{}: '{}' is deprecated; use '{}'",
                                   location_of(source), alias.from, alias.to));
  }
  // A table whose keys have all moved may no longer exist in the schema.
  if (auto rest = root[old_table].as_table();
      rest != nullptr && rest->empty() && !warnings.empty())
    root.erase(old_table);
  return warnings;
}

std::vector<std::string> apply_value_alias(toml::table& root,
                                           const scenario_alias& alias,
                                           bool recorded) {
  auto [path, old_value] = split_once(alias.from, '=');
  auto [table_name, key] = split_key_path(path);
  std::vector<std::string> warnings;
  for (auto table : tables_named(root, table_name)) {
    auto value = (*table)[key].as_string();
    if (value == nullptr || value->get() != old_value)
      continue;
    value->get() = alias.to;
    auto source = value->source();
    warnings.push_back(fmt::format(R"({}: {}: "{}" is deprecated; use "{}")",
                                   location_of(source), path, old_value,
                                   alias.to));
    if (alias.old_behavior.empty())
      continue;
    warnings.back()
      += fmt::format(" (earlier versions ran it as {})", alias.old_behavior);
    if (!recorded)
      continue;
    auto parsed = parse_toml(fmt::format("keys = {{{}}}", alias.old_behavior),
                             source.path ? *source.path : "");
    for (auto&& [name, setting] : *parsed["keys"].as_table())
      table->insert_or_assign(name, std::move(setting));
  }
  return warnings;
}

/// Handles `membership.standby`, which has no successor among the keys. It
/// implied elastic membership, so recordings still need that.
void remove_standby_key(toml::table& root, bool recorded) {
  auto table = root["membership"].as_table();
  auto standby = table != nullptr ? table->get("standby") : nullptr;
  if (standby == nullptr)
    return;
  if (standby->value<bool>() != false) {
    if (!recorded)
      throw input_error(fmt::format(
        "{}: membership.standby has been removed; set membership.elastic = "
        "true, and recover from the loss of the head with `caps_runtime "
        "resume`",
        location_of(standby->source())));
    table->erase("views"); // the former name of elastic
    table->insert_or_assign("elastic", true);
  }
  table->erase("standby");
}

bool alias_applies(const scenario_alias& alias,
                   std::span<const toml::table> layers) {
  if (alias.only_if.empty())
    return true;
  auto [path, wanted] = split_once(alias.only_if, '=');
  std::string_view selected;
  for (const auto& layer : layers)
    if (auto value = layer.at_path(path).as_string())
      selected = value->get();
  while (!wanted.empty()) {
    auto [name, rest] = split_once(wanted, '|');
    if (name == selected)
      return true;
    wanted = rest;
  }
  return false;
}

} // namespace

std::span<const scenario_alias> scenario_aliases() {
  return alias_table;
}

std::span<const scenario_alias> study_aliases() {
  return study_alias_table;
}

std::span<const scenario_alias> hosts_aliases() {
  return hosts_alias_table;
}

std::vector<std::string>
apply_aliases(std::span<toml::table> layers, bool recorded,
              std::span<const scenario_alias> aliases) {
  std::vector<std::string> result;
  if (aliases.data() == alias_table)
    for (auto& layer : layers)
      remove_standby_key(layer, recorded && &layer == &layers.front());
  for (const auto& alias : aliases) {
    if (!alias_applies(alias, layers))
      continue;
    auto renames_value = alias.from.find('=') != alias.from.npos;
    for (auto& layer : layers) {
      auto from_run = recorded && &layer == &layers.front();
      auto warnings = renames_value ? apply_value_alias(layer, alias, from_run)
                                    : apply_key_alias(layer, alias);
      if (!from_run)
        result.insert(result.end(), warnings.begin(), warnings.end());
    }
  }
  return result;
}

toml::table parse_recorded_toml(std::string_view text,
                                const std::string& origin) {
  auto result = parse_toml(text, origin);
  apply_aliases({&result, 1}, true);
  return result;
}

std::vector<std::string>
apply_command_aliases(std::span<std::string> arguments) {
  std::vector<std::string> warnings;
  for (size_t i = 0; i < arguments.size() && arguments[i] != "--"; ++i) {
    auto command = i == 0 ? std::string{} : arguments.front();
    for (const auto& alias : command_alias_table)
      if (alias.command == command
          && split_once(arguments[i], '=').first == alias.from) {
        arguments[i].replace(0, alias.from.size(), alias.to);
        warnings.push_back(
          fmt::format("'{}' is deprecated; use '{}'", alias.from, alias.to));
      }
  }
  return warnings;
}

} // namespace caps
