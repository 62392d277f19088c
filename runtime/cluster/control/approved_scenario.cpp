// Enforces `join --scenario FILE`, with which a host's owner allows exactly one
// scenario. The host runs its own copy, and only compares the head's with it: a
// head that could vary a setting could use it to probe the host's private data.
// To pin a file is to record its SHA-256, so that a later change is refused.
// Open keys are those that the head may choose.

#include "runtime/cluster/control/approved_scenario.hpp"

#include "messages/base/files.hpp"
#include "models/data/private_data.hpp"
#include "runtime/cluster/control/host_policy.hpp"
#include "runtime/cluster/control/pinned_files.hpp"
#include "runtime/engine/planning/built_in_components.hpp"
#include "runtime/engine/planning/communication_setup.hpp"
#include "runtime/engine/planning/membership_plan.hpp"
#include "runtime/engine/planning/node_data.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/scenario/node_count.hpp"
#include "runtime/scenario/toml_file.hpp"
#include "runtime/scenario/writer.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstdlib>
#include <sstream>
#include <utility>
#include <vector>

namespace caps {

namespace {

namespace fs = std::filesystem;

// -- resolving ----------------------------------------------------------------

/// Resolves a scenario for a host with a privacy budget (`--max-epsilon`).
/// Plans the run, so that the result has no key left for the head to fill in.
/// @throws input_error if the host could not enforce the budget on the scenario
scenario resolve_for_budget(loaded_scenario loaded) {
  auto require = [locations = loaded.locations](bool holds, const char* key,
                                                const char* advice) {
    if (!holds)
      throw input_error(fmt::format("{}: {}: --max-epsilon requires {}",
                                    locations.location(key), key, advice));
  };
  auto& own = loaded.scenario;
  require(!own.node_sizes.empty(), "data.node_sizes",
          "private data of a declared size; set this key to the number of "
          "samples of each node");
  std::error_code unknown;
  require(!reads_node_files(own) || !own.data_schema.empty()
            || fs::exists(own.data_path, unknown),
          "data.schema",
          "this key, or the test set in data.path; add the `schema` line that "
          "`check` prints on the head to [data]");
  omit_test_set(own);
  // Planning checks that this process uses the scenario's CPU kernels, but only
  // a node process selects them. So plan with the native kernels, and restore
  // the key afterward.
  auto kernels = std::exchange(own.cpu_kernels, "native");
  auto result = with_data_schema(make_plan(std::move(loaded))).scenario;
  result.cpu_kernels = kernels;
  const auto& privacy = result.privacy;
  require(privacy.level == "sample"
            || (privacy.level == "client" && privacy.noise_at == "clients"),
          "privacy.level",
          "that this host's nodes add the noise; set it to \"sample\", or to "
          "\"client\" with privacy.noise_at = \"clients\"");
  return result;
}

/// Resolves the scenario without loading data. If it omits the sizes or the
/// schema of the private data, the head may fill in those keys.
scenario resolve_without_budget(loaded_scenario loaded,
                                scenario_approval& approval) {
  normalize_scenario(loaded);
  auto& own = loaded.scenario;
  if (!reads_node_files(own))
    return own;
  if (own.node_sizes.empty())
    approval.open_keys.emplace_back("data.node_sizes");
  if (own.data_schema.empty())
    approval.open_keys.emplace_back("data.schema");
  own.data_schema = own.data_schema.empty()
                      ? "{}"
                      : data_schema::parse(own.data_schema).json();
  return own;
}

// -- pinning ------------------------------------------------------------------

/// Adds the Python modules in `folder` and in its regular packages. A namespace
/// package (a directory without __init__.py) is importable, but is not added.
void add_python_sources(const fs::path& folder, std::vector<fs::path>& paths) {
  std::error_code unknown;
  for (const auto& entry : folder_entries(folder))
    if (entry.extension() == ".py" && fs::is_regular_file(entry, unknown))
      paths.push_back(entry);
    else if (fs::exists(entry / "__init__.py", unknown))
      add_python_sources(entry, paths);
}

/// Returns the existing files and directories that `named` refers to.
std::vector<fs::path> paths_to_pin(const resource& named, int64_t nodes) {
  std::vector<fs::path> result{named.name};
  if (const auto* home = std::getenv("HOME");
      home != nullptr && named.name.starts_with("~/"))
    result.emplace_back(home + named.name.substr(1));
  if (auto file = entry_point_file(named.name);
      named.type == resource::kind::code && !file.empty())
    add_python_sources(fs::path{file}.parent_path(), result);
  if (path_of_node(named.name, 0) != named.name)
    for (int64_t node = 0; node < nodes; ++node)
      result.emplace_back(path_of_node(named.name, node));
  std::erase_if(result, [](const fs::path& path) {
    std::error_code unknown;
    return !fs::exists(path, unknown);
  });
  return result;
}

void pin_resource(host_policy& policy, const resource& named, int64_t nodes) {
  if (policy.max_epsilon > 0 && named.type == resource::kind::code
      && !named.name.starts_with('/'))
    throw input_error(
      fmt::format("{}: --max-epsilon cannot pin the module in {}; name its "
                  "file, as in \"file.py:name\"",
                  named.key, named.name));
  for (const auto& path : paths_to_pin(named, nodes)) {
    auto& digest = policy.approval.pinned_files[path];
    if (digest.empty())
      digest = content_digest(path);
    if (digest.empty())
      throw input_error(fmt::format("{}: cannot pin {}: expected a readable "
                                    "regular file, or a directory of them",
                                    named.key, path.string()));
  }
}

// -- comparing ----------------------------------------------------------------

/// Values by key, such as "edge[0].trace", with control characters escaped.
using setting_map = std::map<std::string, std::string>;

std::string printable_text(std::string_view text) {
  auto quoted = toml_string(text);
  return quoted.size() == text.size() + 2 ? std::string{text} : quoted;
}

void add_settings(const toml::node& value, const std::string& key,
                  setting_map& settings) {
  if (auto table = value.as_table(); table != nullptr && !table->empty())
    for (const auto& [name, item] : *table)
      add_settings(item, (key.empty() ? "" : key + ".") + printable_text(name),
                   settings);
  else if (value.is_array_of_tables())
    for (size_t i = 0; const auto& item : *value.as_array())
      add_settings(item, fmt::format("{}[{}]", key, i++), settings);
  else
    settings[key] = toml_value_text(value);
}

/// The settings of the host's or the head's scenario, split by whether a
/// difference may be reported to the head.
struct compared_settings {
  compared_settings(const toml::table& scenario,
                    const std::map<std::string, std::string>& file_digests,
                    const std::vector<std::string>& derived_keys) {
    add_settings(scenario, "", declared);
    for (const auto& key : derived_keys)
      derived.insert(declared.extract(key));
    for (const auto& [key, digest] : file_digests)
      derived["SHA-256 of " + printable_text(key)] = printable_text(digest);
  }

  setting_map declared;
  /// Values that depend on the content of files.
  setting_map derived;
};

/// Prints the keys that differ with both values, and returns them.
std::vector<std::string> report_differences(setting_map approved,
                                            setting_map requested) {
  for (const auto& [key, value] : requested)
    approved.emplace(key, "not set");
  std::vector<std::string> keys;
  for (const auto& [key, value] : approved) {
    const auto& other = requested.emplace(key, "not set").first->second;
    if (value == other)
      continue;
    if (keys.empty())
      print_diagnostic("refused a run that differs from --scenario:\n");
    print_diagnostic("  {}\n    approved: {}\n    head:     {}\n", key, value,
                     other);
    keys.push_back(key);
  }
  return keys;
}

/// Returns the keys of `resolved` that the host has computed from its files.
std::vector<std::string> derived_keys_of(const std::string& resolved,
                                         const scenario& declared) {
  setting_map settings;
  add_settings(parse_toml(resolved, "--scenario"), "", settings);
  std::vector<std::string> result;
  for (const auto& [key, value] : settings)
    if (value != toml_string("") && value != "[]"
        && (key.ends_with("digest") || key == "target.shapes"
            || (key == "data.schema" && declared.data_schema.empty())))
      result.push_back(key);
  return result;
}

void copy_setting(const std::string& key, const toml::table& from,
                  toml::table& into) {
  auto value = from.at_path(key);
  auto own = into.at_path(key);
  if (value.is_string() && own.is_string())
    *own.as_string() = *value.as_string();
  else if (value.is_array() && own.is_array())
    *own.as_array() = *value.as_array();
}

} // namespace

void approve_scenario(host_policy& policy, const fs::path& file,
                      const access_policy& access) {
  auto registry = built_in_components();
  // For now, check only the code that the scenario names. It can also name
  // files that no run reads on this host, such as the head's test set.
  registry.policy = [&](const resource& named) {
    return named.type != resource::kind::code || access(named);
  };
  auto loaded = load_scenario(file, {}, registry);
  loaded.scenario.clock = "real";
  default_to_elastic_membership(loaded);
  auto& approval = policy.approval;
  // The head may choose the names of the run and of its ledger. They are only
  // labels, because the host's budget covers the runs of all names.
  approval.open_keys = {"name"};
  if (loaded.scenario.privacy.ledger.empty())
    approval.open_keys.emplace_back("privacy.ledger");
  auto resolved = policy.max_epsilon > 0
                    ? resolve_for_budget(loaded)
                    : resolve_without_budget(loaded, approval);
  omit_test_set(resolved);
  policy.scenario = to_toml(resolved);
  approval.derived_keys = derived_keys_of(policy.scenario, loaded.scenario);
  // Parse the resolved scenario again, as a node process will. The parser
  // reports every file that the run uses, so each can be checked and pinned.
  // `access` refuses a file by throwing.
  registry.policy = [&](const resource& named) {
    access(named);
    if (!is_dataset_key(named.key))
      pin_resource(policy, named, count_all_nodes(resolved));
    return true;
  };
  parse_scenario(policy.scenario, "--scenario", {}, registry);
  approval.shared_files = shared_file_digests(resolved);
}

std::string
admit_scenario(host_policy& policy, const std::string& requested,
               const std::map<std::string, std::string>& file_digests) {
  if (policy.scenario.empty())
    return requested;
  auto& approval = policy.approval;
  auto approved = parse_toml(policy.scenario, "--scenario");
  auto received = parse_toml(requested, "the head's scenario");
  for (const auto& key : approval.open_keys)
    copy_setting(key, received, approved);
  compared_settings own{approved, approval.shared_files, approval.derived_keys};
  compared_settings head{received, file_digests, approval.derived_keys};
  // A difference in a declared key says nothing about the host's files, so the
  // head may learn the key and try again.
  if (auto keys = report_differences(own.declared, head.declared);
      !keys.empty())
    throw policy_refusal(fmt::format(
      "{}: differs from the scenario that this host has approved; its log has "
      "both values, and its owner can start `join` with another --scenario",
      fmt::join(keys, ", ")));
  // Derived values depend on the content of files. A head that could retry
  // might guess that content, so the first mismatch ends the approval.
  if (approval.is_withdrawn
      || !report_differences(own.derived, head.derived).empty()) {
    approval.is_withdrawn = true;
    print_diagnostic("refusing all runs, so that the head cannot guess a "
                     "file's content; make the files equal, and restart "
                     "`join`\n");
    throw policy_refusal(
      "a file of this or an earlier run differs from the one that this host "
      "has approved, as its log shows; make the files equal, and have its "
      "owner restart `join`");
  }
  // Run the host's own copy, never the text that the head sent.
  std::ostringstream result;
  result << toml::toml_formatter{approved,
                                 toml::format_flags::allow_unicode_strings};
  return result.str();
}

void check_pinned_files(const host_policy& policy) {
  auto has_changed = false;
  for (const auto& [path, digest] : policy.approval.pinned_files)
    if (content_digest(path) != digest) {
      print_diagnostic("{}: has changed since `join` started\n", path);
      has_changed = true;
    }
  if (has_changed)
    throw policy_refusal(
      "a file has changed since this host approved it, as its log shows; its "
      "owner can restore the file, or restart `join` to approve it");
}

} // namespace caps
