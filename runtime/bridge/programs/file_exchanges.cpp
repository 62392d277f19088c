// Detects files that one node of a launched program writes and another reads,
// because such data bypasses the simulated network.

#include "runtime/bridge/programs/file_exchanges.hpp"

namespace caps {

std::set<std::string>
file_exchanges::add(node_id node, const program_wire::file_report& report) {
  std::set<std::string> lines;
  for (const auto& path : report.written) {
    auto& file = files_[path];
    file.writers.insert(node);
    for (const auto& [reader, line] : file.readers)
      if (reader != node)
        lines.insert(line);
  }
  for (const auto& [path, line] : report.read) {
    auto& file = files_[path];
    file.readers.emplace(node, line);
    // A node that reads only its own files exchanges nothing.
    if (file.writers.size() > file.writers.count(node))
      lines.insert(line);
  }
  return lines;
}

} // namespace caps
