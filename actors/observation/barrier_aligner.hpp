#pragma once

#include "messages/types.hpp"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <set>
#include <utility>
#include <vector>

namespace caps {

/// Aligns snapshot markers for the coordinator and the evaluator, which all
/// nodes report to. On the real clock, a node sends a marker once it has saved
/// itself for a run snapshot. Reports that follow a node's marker are buffered
/// until all markers have arrived, so the snapshot contains exactly the reports
/// before the markers. No marker is expected from finished or offline nodes.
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

  /// Whether more than two reports per node are buffered. The evaluator then
  /// moves the models of further ones to disk.
  bool is_backlogged() const noexcept { return waiting_.size() > 2 * nodes_; }

  /// Counts a marker. The first marker of a newer snapshot abandons the current
  /// one.
  void mark(const snapshot_marker& marker) {
    if (marker.number > number_)
      open();
    if (marker.number <= opened_ || marker.number < number_
        || !expects(marker.stamp.source))
      return;
    number_ = marker.number;
    marked_.insert(marker.stamp.source);
  }

  /// Snapshot number of the latest marker.
  int64_t number() const noexcept { return number_; }

  /// Whether a snapshot needs a marker from this node.
  bool expects(node_id from) const { return !excused_.contains(from); }

  /// Stops expecting markers from a finished node.
  void leave(node_id from) {
    if (from == no_node)
      return;
    finished_.insert(from);
    excused_.insert(from);
  }

  /// Abandons the current snapshot, and from now on expects markers only from
  /// `members`, given by ascending id.
  void change_view(const std::vector<node_id>& members) {
    open();
    excused_ = finished_;
    for (node_id id = 0; static_cast<size_t>(id) < nodes_; ++id)
      if (!std::ranges::binary_search(members, id))
        excused_.insert(id);
  }

  /// Whether all markers of the current snapshot have arrived.
  bool is_complete() const {
    return !marked_.empty() && marked_.size() + excused_.size() >= nodes_;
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
  /// Nodes whose marker has arrived.
  std::set<node_id> marked_;
  std::set<node_id> finished_;
  /// The finished and the offline nodes.
  std::set<node_id> excused_;
  std::vector<std::function<void()>> waiting_;
};

} // namespace caps
