// Draws random faults for `caps_runtime chaos`.

#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace caps {

/// The nodes, edges and time span that a chaos test injects faults into.
struct fault_targets {
  /// Number of nodes excluding parameter servers; their IDs start at 0.
  int64_t nodes = 0;
  std::vector<std::pair<int64_t, int64_t>> edges;
  /// Simulated duration of the fault-free run.
  std::chrono::nanoseconds duration{0};
};

/// Samples one to six faults as TOML inline tables in scenario syntax,
/// deterministically for a given seed. At most half of the nodes are lost
/// permanently, and every partition heals.
std::vector<std::string> sample_faults(const fault_targets& targets,
                                       uint64_t seed);

} // namespace caps
