#pragma once

#include "runtime/cluster/control/launch_spec.hpp"
#include "runtime/scenario/plugin/components.hpp"

#include <filesystem>
#include <map>
#include <string>

// Enforces `join --scenario`. The host runs its own copy of the scenario, and
// only compares the head's with it. Any setting that a head could vary would be
// a query on the private data that no budget counts.

namespace caps {

/// Resolves a scenario as a head does, pins its files, and stores the result in
/// `policy`. With a budget, this plans the run, and so executes its code.
/// @param access checks the files and code that the scenario names
/// @throws input_error if the host could not run the scenario, or could not
///   enforce its budget on it
void approve_scenario(host_policy& policy, const std::filesystem::path& file,
                      const access_policy& access);

/// Returns the text of the scenario to run at a head's request.
///
/// The outcome tells the head whether it has guessed the content of the host's
/// files, so one wrong guess withdraws the approval.
/// @param file_digests the head's `shared_file_digests`
/// @throws policy_refusal after printing the differences to standard error
std::string
admit_scenario(host_policy& policy, const std::string& requested,
               const std::map<std::string, std::string>& file_digests);

/// @throws policy_refusal if a file has changed since `approve_scenario`
void check_pinned_files(const host_policy& policy);

} // namespace caps
