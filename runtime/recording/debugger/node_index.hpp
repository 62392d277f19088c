#pragma once

#include "runtime/recording/format/recording_file.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

namespace caps {

/// The progress of a node at a position in a recording: after the event with
/// that sequence number.
struct node_progress {
  /// The last event that the node handled; less than `recording_file::first()`
  /// if none.
  int64_t sequence = 0;
  /// Number of local updates (versions for a parameter server) after that
  /// event.
  int64_t step = 0;
};

/// A sparse index for looking up the progress of all nodes at any position in a
/// recording. It is built lazily with one entry every `spacing()` events, so a
/// repeated lookup scans at most that many events.
class node_index {
public:
  explicit node_index(recording_file& file);

  /// Returns the progress after event `position`, in the order of
  /// `recording_file::nodes`.
  std::vector<node_progress> at(int64_t position);

  /// Calls `report` in order for each event in (`from`, `to`] that completed a
  /// step. Stops when it returns false.
  void steps_between(int64_t from, int64_t to,
                     const std::function<bool(int64_t sequence)>& report);

  /// Returns the first position at which `reached` is true, or `nullopt` if
  /// there is none. Once true, the predicate must stay true.
  std::optional<int64_t> first_where(
    const std::function<bool(const std::vector<node_progress>&)>& reached);

  /// Returns the number of events between index entries.
  int64_t spacing() const noexcept { return spacing_; }

private:
  using state = std::vector<node_progress>;

  void read_up_to(int64_t position);
  size_t block_of(int64_t position) const;

  /// Updates `nodes` and calls `f(sequence, completes_step)` for each event in
  /// (`from`, `to`] until it returns false.
  template <class F>
  void walk(state& nodes, int64_t from, int64_t to, F f);

  recording_file& file_;
  int64_t spacing_;
  std::map<int64_t, size_t> index_of_;
  /// Entry k holds the progress after event first - 1 + k * spacing.
  std::vector<state> entries_;
};

} // namespace caps
