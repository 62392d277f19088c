#pragma once

#include "messages/base/errors.hpp"
#include "runtime/cluster/control/launch_spec.hpp"
#include "runtime/scenario/reader.hpp"

#include <filesystem>
#include <string>
#include <vector>

// Protects a host that has joined without `--trust` from the head: limits what
// a run may read and execute. `caps_runtime join` makes the policy, and each
// node process of that host enforces it when it reads the head's scenario.

namespace caps {

/// What the owner of a host allows, in addition to the standard datasets.
struct host_permissions {
  /// Directories or files that a run may read.
  std::vector<std::string> readable;
  /// Files, directories and Python modules that a run may execute. With
  /// ":name", only that function or class.
  std::vector<std::string> code;
  /// The only scenario that may run; empty for any.
  std::filesystem::path scenario;
  /// The differential-privacy budget of all runs together, at `delta`; 0 for
  /// none. Requires `scenario`.
  double max_epsilon = 0;
  double delta = 1e-5;
  /// Where the host counts what it has spent. If empty, that is the user's
  /// state directory, which no new identity, cluster or scenario changes.
  std::filesystem::path ledger_folder{};

  bool empty() const {
    return readable.empty() && code.empty() && scenario.empty()
           && max_epsilon == 0;
  }
};

/// A refusal by the policy. It quotes only what the head has sent, so its text
/// may leave the host.
class policy_refusal : public input_error {
public:
  using input_error::input_error;
};

/// Resolves the permissions, and loads the approved scenario.
/// @param secrets files and directories that no run may read
/// @throws input_error if the scenario is invalid or needs other code, or if a
///   budget cannot be enforced
host_policy make_host_policy(const host_permissions& permissions,
                             const std::vector<std::filesystem::path>& secrets);

/// Returns `registry` with the policy of `spec`, if it has one. Parsing a
/// scenario then throws `policy_refusal`.
components with_host_policy(components registry, const launch_spec& spec);

/// Applies the rules that concern the whole scenario.
/// @throws policy_refusal if it does not fit the placement, or would read the
///   data of other hosts' nodes
void check_host_scenario(const scenario& received, const launch_spec& spec);

} // namespace caps
