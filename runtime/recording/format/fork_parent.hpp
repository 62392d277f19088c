#pragma once

#include "runtime/recording/format/recording_file.hpp"

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

namespace caps {

/// Identifies the run from which a fork was branched, and the last event that
/// the two share.
struct fork_parent {
  /// The last shared event, and its time in nanoseconds.
  int64_t event = 0;
  int64_t time = 0;
  /// The overrides that took effect there, as "key=value".
  std::vector<std::string> settings;
  /// The parent's recording; empty if it has been moved or overwritten.
  std::filesystem::path recording;
};

/// Returns the value of the `meta` key "parent" for a fork after event `after`.
/// @param out the fork's output directory, which need not exist
/// @param settings the overrides of a fork at the start, which are part of its
///   scenario instead of its changes
std::string describe_parent(recording_file& parent, int64_t after,
                            const std::filesystem::path& out,
                            const std::vector<std::string>& settings = {});

/// Looks up the parent of a fork. Returns `nullopt` if `fork` is not a fork, or
/// if its metadata is malformed.
///
/// The recorded path is untrusted, and could point to any of the user's files.
/// It is accepted only if it leads to a recording with the recorded
/// fingerprint, which nobody can compute without access to that recording.
std::optional<fork_parent> find_parent(recording_file& fork);

} // namespace caps
