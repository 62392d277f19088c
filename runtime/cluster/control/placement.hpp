#pragma once

#include "messages/node_id.hpp"

#include <cstddef>
#include <cstdint>
#include <vector>

namespace caps {

/// The assignment of a run's nodes to its node processes. The head is not among
/// those processes.
class placement {
public:
  /// @param process_of_node each node's process index, less than `processes`
  placement(std::vector<uint32_t> process_of_node, size_t processes);

  /// Assigns node i to process i % `processes`.
  static placement round_robin(node_id nodes, size_t processes);

  size_t processes() const noexcept { return nodes_.size(); }

  const std::vector<uint32_t>& processes_of_nodes() const noexcept {
    return process_of_node_;
  }

  const std::vector<std::vector<node_id>>& nodes_of_processes() const noexcept {
    return nodes_;
  }

  /// @pre `has(node)`
  size_t process_of(node_id node) const {
    return process_of_node_.at(static_cast<size_t>(node));
  }

  /// Whether `node` is a valid ID.
  bool has(node_id node) const noexcept {
    return node >= 0 && static_cast<size_t>(node) < process_of_node_.size();
  }

  /// Whether `node` is valid and assigned to `process`.
  bool is_placed_on(node_id node, size_t process) const noexcept;

  /// Returns the nodes of a process in ascending order.
  const std::vector<node_id>& nodes_of(size_t process) const {
    return nodes_.at(process);
  }

private:
  std::vector<uint32_t> process_of_node_;
  std::vector<std::vector<node_id>> nodes_;
};

} // namespace caps
