// Hashes the files that must be the same on the head and on a host that has
// approved a scenario.

#pragma once

#include "runtime/scenario/scenario.hpp"

#include <filesystem>
#include <map>
#include <string>

namespace caps {

// The digests in this file let `join --scenario` detect files that changed
// after their approval, or that differ from the head's.

/// Returns the SHA-256 of a file, or of the names and contents in a directory.
/// Follows links. The result is empty if anything is missing, unreadable, or
/// neither a regular file nor a directory.
std::string content_digest(const std::filesystem::path& path);

/// Whether the scenario key `key` names the dataset, whose files are never
/// hashed.
bool is_dataset_key(const std::string& key);

/// Returns the `content_digest` of every file that `scenario` names, except the
/// dataset: code and plugins, but also traces, network matrices, edge lists and
/// the target's configuration. The map's keys are scenario keys, such as
/// "edge[0].trace". `admit_scenario` compares the head's digests with the
/// host's as plain text, so two empty digests are equal.
std::map<std::string, std::string>
shared_file_digests(const scenario& scenario);

} // namespace caps
