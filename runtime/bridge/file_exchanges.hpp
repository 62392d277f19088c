#pragma once

#include "messages/fwd.hpp"
#include "runtime/bridge/program_wire.hpp"

#include <chrono>
#include <map>
#include <set>
#include <string>

namespace caps {

/// Finds the files that one node of a program writes and another reads. Such
/// an exchange bypasses the simulated network.
class file_exchanges {
public:
  /// Returns the Unix time of construction in seconds. No node can have written
  /// an older file, so nodes do not report it.
  double start_time() const {
    return std::chrono::duration<double>(start_.time_since_epoch()).count();
  }

  /// Returns the source lines that read another node's file, for the files in
  /// `report`. Readers and writers may report in any order.
  std::set<std::string> add(node_id node,
                            const program_wire::file_report& report);

private:
  struct file_users {
    std::set<node_id> writers;
    /// With the source line of each.
    std::map<node_id, std::string> readers;
  };

  std::chrono::system_clock::time_point start_
    = std::chrono::system_clock::now();
  std::map<std::string, file_users> files_;
};

} // namespace caps
