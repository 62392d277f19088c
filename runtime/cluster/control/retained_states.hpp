#pragma once

#include "messages/types.hpp"

#include <string>
#include <vector>

namespace caps {

// A process that is cut off from the head exits and is restarted. These
// functions carry `protocol::visit_retained_state` to its next incarnation, in
// one file per node whose name starts with `prefix`.

/// Withdraws the nodes from the run and writes their files. Blocks for up to a
/// second. A state that cannot be written is lost, as in a crash.
void save_retained_states(const std::vector<node_handle>& nodes,
                          const std::string& prefix);

/// Passes the files to nodes that have not started, and deletes the files.
void load_retained_states(const std::vector<node_handle>& nodes,
                          const std::string& prefix);

} // namespace caps
