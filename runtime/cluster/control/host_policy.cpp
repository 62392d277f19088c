// Protects a host that has joined without `--trust` from the head: limits what
// a run may read and execute.

#include "runtime/cluster/control/host_policy.hpp"

#include "messages/types.hpp"
#include "models/data/private_data.hpp"
#include "models/data/published_data.hpp"
#include "runtime/cluster/control/approved_scenario.hpp"
#include "runtime/engine/planning/accountant.hpp"
#include "runtime/engine/planning/node_data.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/scenario/node_count.hpp"

#include <fmt/format.h>

#include "messages/base/files.hpp"
#include "runtime/cluster/control/host_budget.hpp"
#include <algorithm>
#include <cstdlib>
#include <limits>
#include <optional>
#include <set>
#include <utility>

namespace caps {

namespace {

namespace fs = std::filesystem;

constexpr auto node_path_key = "data.node_path";

/// Resolves all links and "..". Returns an empty path if that fails.
fs::path resolved_path(const fs::path& path) {
  std::error_code problem;
  auto result = fs::weakly_canonical(fs::absolute(path, problem), problem);
  // Refuse a path that still contains a symbolic link, because its target is
  // unknown. Such a link is dangling, or it follows a missing directory and
  // "..", where `weakly_canonical` stops resolving.
  for (auto prefix = result; prefix.has_relative_path();
       prefix = prefix.parent_path())
    if (fs::is_symlink(prefix, problem))
      return {};
  return result.has_filename() ? result : result.parent_path();
}

/// Returns the rest of `path` if it is in `root`. Both are resolved.
std::optional<fs::path> path_below(const fs::path& root, const fs::path& path) {
  auto rest = path.lexically_relative(root);
  if (root.empty() || rest.empty() || *rest.begin() == "..")
    return std::nullopt;
  return rest;
}

/// Whether `path` is in the allowed directory `root`, with no hidden entry on
/// the way. A hidden entry, such as ".ssh" in a home directory, is thus
/// readable only if the owner names it.
bool is_readable_below(const fs::path& root, const fs::path& path) {
  auto rest = path_below(root, path);
  return rest && std::ranges::none_of(*rest, [](const fs::path& part) {
           return part != "." && part.native().starts_with('.');
         });
}

bool is_per_node(const std::string& path) {
  return path_of_node(path, 0) != path;
}

/// The access policy of a joined host. The scenario parser calls it for each
/// file or piece of code that a key names, and it throws `policy_refusal`.
class host_access {
public:
  host_access(host_policy policy, std::vector<node_id> nodes)
    : policy_(std::move(policy)), nodes_(std::move(nodes)) {}

  bool operator()(const resource& named) const {
    if (named.key == "include")
      throw policy_refusal("include: a head must send a resolved scenario");
    if (named.type == resource::kind::code) {
      check_code(named);
    } else if (named.type == resource::kind::argument) {
      check_argument(named);
    } else if (!is_per_node(named.name)) {
      // Check permission first, or the head could probe which files exist.
      check_path(named, named.name);
      if (std::error_code unknown; !fs::exists(named.name, unknown))
        refuse(named, "does not exist on this host");
    } else {
      if (std::error_code unknown; fs::exists(named.name, unknown))
        check_path(named, named.name);
      // Which nodes have data is known only in `check_host_scenario`.
      if (named.key != node_path_key)
        check_node_paths(named, std::numeric_limits<int64_t>::max());
    }
    return true;
  }

  /// Checks the paths of this process's nodes with ids below `end`. That
  /// includes missing files, or a refusal would tell the head which exist.
  void check_node_paths(const resource& named, int64_t end) const {
    for (auto id : nodes_)
      if (id < end)
        check_path(named, path_of_node(named.name, id));
  }

private:
  [[noreturn]] static void refuse(const resource& named,
                                  const std::string& reason) {
    throw policy_refusal(
      fmt::format("{}: {} {}", named.key, named.name, reason));
  }

  /// Checks a string that the scenario passes to user code, which might open
  /// it. The string counts as a path if it starts with '~', contains '/' or
  /// names an existing file.
  void check_argument(const resource& resource) const {
    std::error_code unknown;
    const auto* home = std::getenv("HOME");
    if (resource.name.starts_with('~')) // as expanded by `os.path.expanduser`
      check_path(resource, home != nullptr && resource.name.starts_with("~/")
                             ? home + resource.name.substr(1)
                             : "/" + resource.name);
    else if (resource.name.contains('/') || fs::exists(resource.name, unknown))
      check_path(resource, resource.name);
  }

  /// Refuses code unless an `--allow-code` entry covers its module or file, and
  /// also its symbol if the entry names one.
  void check_code(const resource& resource) const {
    // Only a Python module has no absolute path.
    auto is_module = !resource.name.starts_with('/');
    auto [source, symbol] = split_symbol(resource.name);
    auto is_named = [&](const std::string& entry) {
      auto [allowed, allowed_symbol] = split_symbol(entry);
      return (allowed_symbol.empty() || allowed_symbol == symbol)
             && (is_module
                   ? allowed == source
                   : path_below(resolved_path(allowed), resolved_path(source))
                       .has_value());
    };
    if (std::ranges::none_of(policy_.code, is_named))
      refuse(resource,
             "is code that this host does not allow; its owner can start "
             "`join` with --allow-code "
               + resource.name);
  }

  /// Splits "file.py:name" or "module:name"; any other file has no name.
  static std::pair<std::string, std::string>
  split_symbol(const std::string& code) {
    auto colon = code.rfind(':');
    std::error_code unknown;
    if (colon == code.npos
        || (code.starts_with('/') && fs::exists(code, unknown)))
      return {code, ""};
    return {code.substr(0, colon), code.substr(colon + 1)};
  }

  /// Checks a path and, in a directory, every link that a reader could follow.
  void check_path(const resource& resource, const fs::path& start) const {
    std::set<fs::path> visited;
    for (std::vector pending{start}; !pending.empty();) {
      auto path = std::move(pending.back());
      pending.pop_back();
      auto target = resolved_path(path);
      if (auto reason = obstacle_to_reading(target); !reason.empty()) {
        if (target != path && !target.empty())
          print_diagnostic("note: {}: {} is {}\n", resource.key, path.string(),
                           target.string());
        refuse(resource,
               path == start ? reason : "contains a link that " + reason);
      }
      std::error_code problem;
      if (!fs::is_directory(target, problem) || !visited.insert(target).second)
        continue;
      for (fs::recursive_directory_iterator i{target, problem}, end;
           !problem && i != end; i.increment(problem))
        if (i->is_symlink())
          pending.push_back(i->path());
      if (problem)
        refuse(resource, "contains a directory that cannot be listed");
    }
  }

  /// Returns an empty string if a run may read the resolved path `target`.
  std::string obstacle_to_reading(const fs::path& target) const {
    if (std::ranges::none_of(policy_.readable, [&](const std::string& root) {
          return is_readable_below(root, target);
        }))
      return "leads outside the directories that this host allows, or to a "
             "hidden entry; its owner can start `join` with --allow-read PATH";
    for (const auto& secret : policy_.secrets)
      if (path_below(secret, target) || path_below(target, secret))
        return "is or contains a credential of this host; its owner can move "
               "that elsewhere (--identity, --token-file)";
    return {};
  }

  host_policy policy_;
  std::vector<node_id> nodes_;
};

} // namespace

host_policy make_host_policy(const host_permissions& permissions,
                             const std::vector<fs::path>& secrets) {
  host_policy result{.is_enforced = true, .code = permissions.code};
  std::vector<fs::path> readable{permissions.readable.begin(),
                                 permissions.readable.end()};
  readable.emplace_back(system_data_folder);
  for (const auto& [name, dataset] : published_datasets())
    readable.push_back(data_folder() / name);
  for (const auto& path : readable)
    result.readable.push_back(resolved_path(path));
  for (const auto& path : secrets)
    if (auto secret = resolved_path(path); !path.empty() && !secret.empty())
      result.secrets.push_back(secret);
  if (permissions.max_epsilon > 0) {
    if (permissions.scenario.empty())
      throw input_error(
        "--max-epsilon requires --scenario FILE, because other settings can "
        "reveal data without spending the budget; ask the head's owner for the "
        "scenario, and read it");
    accountant{"rdp", permissions.delta}.epsilon({}); // fails if it is missing
    result.max_epsilon = permissions.max_epsilon;
    result.delta = permissions.delta;
    result.ledger_folder = permissions.ledger_folder.empty()
                             ? state_folder() / "privacy"
                             : fs::absolute(permissions.ledger_folder);
    if (fs::path{result.ledger_folder}.is_relative())
      throw input_error("--max-epsilon: needs a directory for its ledger; set "
                        "HOME, or pass --ledger");
  }
  if (!permissions.scenario.empty())
    approve_scenario(result, permissions.scenario, host_access{result, {}});
  if (result.max_epsilon > 0)
    print_host_budget(result);
  return result;
}

components with_host_policy(components registry, const launch_spec& spec) {
  if (spec.policy.is_enforced)
    registry.policy
      = host_access{spec.policy, spec.placement.nodes_of(spec.process)};
  return registry;
}

void check_host_scenario(const scenario& received, const launch_spec& spec) {
  if (!spec.policy.is_enforced)
    return;
  if (std::ssize(spec.placement.processes_of_nodes())
      != count_all_nodes(received))
    throw policy_refusal("a head must place exactly the nodes of the scenario");
  if (reads_node_files(received) && received.node_sizes.empty())
    throw policy_refusal("data.node_sizes: a head must send this key");
  // Servers have no data. The plan rejects a wrong number of sizes.
  if (reads_node_files(received) && is_per_node(received.node_path))
    host_access{spec.policy, spec.placement.nodes_of(spec.process)}
      .check_node_paths(
        {resource::kind::file, node_path_key, received.node_path, {}},
        std::ssize(received.node_sizes));
}

} // namespace caps
