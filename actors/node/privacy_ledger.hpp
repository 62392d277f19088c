#pragma once

#include "actors/node/privacy_config.hpp"
#include "messages/types.hpp"

#include <vector>

// On the real clock, a node counts each privacy step in a file before it takes
// it. No restart, resume or snapshot can then undo the count.

namespace caps {

/// Repeated uses of a Poisson-subsampled Gaussian mechanism with sensitivity 1,
/// which is all that an accountant needs.
struct privacy_event {
  double noise_multiplier = 0;
  double sampling_rate = 1;
  int64_t steps = 0;
};

/// Returns `steps` privacy steps of a node as an event.
privacy_event event_of(const privacy_config& privacy, node_id node,
                       int64_t steps);

/// Returns the steps that the ledger has for a node of this run.
/// @throws data_error if its file is corrupt
int64_t read_ledger(const privacy_config& privacy, node_id node);

/// Replaces that count, and flushes it to disk.
/// @throws error if the file cannot be written
void write_ledger(const privacy_config& privacy, node_id node, int64_t steps);

/// Returns the events of all runs and nodes in an existing folder.
/// @throws data_error if a file is corrupt
std::vector<privacy_event>
read_all_ledgers(const std::filesystem::path& folder);

} // namespace caps
