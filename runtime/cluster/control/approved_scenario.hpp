#pragma once

#include "runtime/cluster/control/launch_spec.hpp"
#include "runtime/scenario/plugin/components.hpp"

#include <filesystem>
#include <map>
#include <string>

// Enforces `join --scenario FILE`, with which a host's owner allows exactly one
// scenario. The host runs its own copy, and uses the head's copy only to check
// that both agree. If the head could vary a setting, it could use that setting
// to ask questions about the private data, which no privacy budget would count.
//
// To "pin" a file is to record its SHA-256, so that a later change is refused.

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
