#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace caps {

/// A snapshot of a whole run between two events: all state needed to resume it
/// with the same plan, on either clock.
struct run_snapshot {
  /// Sequence number of the last event included.
  int64_t position = 0;
  /// In one process's shard of a snapshot, the snapshot number, from 1; 0 in a
  /// complete snapshot.
  int64_t number = 0;
  /// The clock, in-flight messages, links, coordinator and evaluator, as a
  /// safetensors file.
  std::string run;
  /// Node states (`node::visit_state`) as safetensors files, by id; empty for
  /// nodes of other processes.
  std::vector<std::string> nodes;
  /// The metrics history as a sequence of safetensors files. A newly taken
  /// snapshot holds only the metrics since the previous one.
  std::vector<std::string> observed;

  size_t size_bytes() const noexcept {
    auto result = run.size();
    for (const auto* list : {&nodes, &observed})
      for (const auto& x : *list)
        result += x.size();
    return result;
  }
};

} // namespace caps
