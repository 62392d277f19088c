#pragma once

#include "messages/types.hpp"

#include <cstddef>
#include <functional>
#include <set>
#include <utility>
#include <vector>

namespace caps {

/// Aligns snapshot markers for the coordinator and the evaluator, which all
/// nodes report to. Reports that follow a node's marker are buffered until all
/// markers have arrived, so the snapshot contains exactly the reports before
/// the markers. Finished nodes send no markers.
class barrier_aligner {
public:
  /// Sets the node count of a new or resumed run. Finished nodes stay finished.
  void begin(size_t nodes) { nodes_ = nodes; }

  /// Whether reports from this node must be buffered.
  bool holds(node_id from) const { return marked_.contains(from); }

  /// Buffers a report.
  void hold(std::function<void()> report) {
    waiting_.push_back(std::move(report));
  }

  void mark(const snapshot_marker& x) {
    if (x.number <= opened_)
      return; // that snapshot was abandoned
    number_ = x.number;
    marked_.insert(x.stamp.source);
  }

  /// Snapshot number of the latest marker.
  int64_t number() const noexcept { return number_; }

  /// Stops expecting markers from a finished node.
  void leave(node_id from) {
    if (from != no_node)
      gone_.insert(from);
  }

  /// Whether all markers of the current snapshot have arrived.
  bool is_complete() const {
    return !marked_.empty() && marked_.size() + gone_.size() >= nodes_;
  }

  /// Releases all buffered reports, even if markers are missing.
  void open() {
    opened_ = number_;
    marked_.clear();
    for (const auto& report : std::exchange(waiting_, {}))
      report();
  }

private:
  size_t nodes_ = 0;
  int64_t number_ = 0;
  /// Number of the last completed or abandoned snapshot.
  int64_t opened_ = 0;
  /// Nodes whose marker has arrived, excluding finished nodes.
  std::set<node_id> marked_;
  std::set<node_id> gone_;
  std::vector<std::function<void()>> waiting_;
};

} // namespace caps
