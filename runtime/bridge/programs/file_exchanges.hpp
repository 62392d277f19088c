#pragma once

#include "messages/node_id.hpp"
#include "runtime/bridge/programs/program_wire.hpp"

#include <chrono>
#include <map>
#include <set>
#include <string>

namespace caps {

/// Detects files that one node of a launched program writes and another node
/// reads. The run warns about them, because such data bypasses the simulated
/// network.
class file_exchanges {
public:
  /// Returns the Unix time of construction in seconds. No node can have written
  /// an older file, so nodes do not report it.
  double start_time() const {
    return std::chrono::duration<double>(start_.time_since_epoch()).count();
  }

  /// Adds the files that `node` has used. Returns the program's source lines at
  /// which one of these files is read by a node other than its writer. Readers
  /// and writers may report in any order.
  std::set<std::string> add(node_id node,
                            const program_wire::file_report& report);

private:
  struct file_users {
    std::set<node_id> writers;
    /// The source line at which each node read the file.
    std::map<node_id, std::string> readers;
  };

  std::chrono::system_clock::time_point start_
    = std::chrono::system_clock::now();
  std::map<std::string, file_users> files_;
};

} // namespace caps
