// Reads from a recording which role, such as worker or server, each node had.

#include "runtime/recording/format/timeline/recorded_roles.hpp"

#include <limits>

namespace caps {

node_roles recorded_roles(recording_file& file) {
  // The outline is the run's description in the metadata. The viewer's
  // recording of a cluster's status has none, so all its nodes count as
  // training nodes.
  if (auto text = file.meta(outline_key))
    return run_outline::parse(*text, file.path().string()).roles;
  return {.training_nodes = std::numeric_limits<int64_t>::max()};
}

} // namespace caps
