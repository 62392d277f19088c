#pragma once

#include "messages/types.hpp"

#include <filesystem>
#include <functional>
#include <map>
#include <string>
#include <vector>

namespace caps {

/// The data that a ledger charges for a step.
struct ledger_account {
  /// Identifies how a run has divided the data among its nodes; one word.
  std::string partition;
  node_id node = no_node;

  auto operator<=>(const ledger_account&) const = default;
};

/// Stands for privacy steps whose number is unknown, as when a node resumes on
/// a host without its ledger. It has no noise, so its epsilon is infinite.
inline constexpr privacy_event unknown_privacy_steps{0, 1, 1};

/// Returns the steps that `events` has for the mechanism of `like`.
int64_t steps_of(const std::vector<privacy_event>& events,
                 const privacy_event& like);

/// Adds `more` to the event with its mechanism, or appends it.
void add_steps(std::vector<privacy_event>& events, const privacy_event& more);

/// The privacy steps that have been taken on a dataset, by any mechanism and in
/// any run. A step is on disk before it is taken, so no restart, resume or
/// snapshot can undo it. The file has one line for each account and mechanism:
///
///     partition node noise_multiplier sampling_rate steps
///
/// Planning opens the accounts, and each node's `privacy_budget` adds its
/// steps.
struct privacy_ledger {
  std::map<ledger_account, std::vector<privacy_event>> accounts;

  /// Returns an empty ledger if the file does not exist.
  /// @throws data_error if it is corrupt or unreadable
  static privacy_ledger read(const std::filesystem::path& file);

  /// Reads the file, calls `change` and flushes the result to disk, under a
  /// lock that excludes other threads and processes.
  /// @throws error if the file cannot be locked, read or written
  static void update(const std::filesystem::path& file,
                     const std::function<void(privacy_ledger&)>& change);

  /// Returns the events whose composition bounds the privacy loss of the data
  /// of `account`. The nodes of one partition have disjoint data. In any other
  /// partition, a sample may have been on the node that took the most steps.
  std::vector<privacy_event> events_of(const ledger_account& account) const;
};

} // namespace caps
