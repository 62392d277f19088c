#pragma once

#include "runtime/engine/planning/run_outline.hpp"
#include "runtime/recording/format/recording_file.hpp"

namespace caps {

/// Returns the nodes' roles, such as worker or server, from the description of
/// the run (outline) in a recording. The viewer's recording of a cluster's
/// status has no outline, so all its nodes have the role "node".
/// @throws data_error if the outline is corrupt
node_roles recorded_roles(recording_file& file);

} // namespace caps
