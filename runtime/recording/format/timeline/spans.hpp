// Divides a node's recorded time into spans: periods with one activity, such as
// computing or waiting. A recording stores no spans. The viewer and the
// debugger infer them from its events, also while it grows.

#pragma once

#include "runtime/recording/format/timeline/critical_path.hpp"
#include "runtime/recording/format/timeline/event_index.hpp"
#include "runtime/recording/format/timeline/round_index.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace caps {

/// An interval between two events during which a node has one activity. May
/// have zero length on the virtual clock.
///
/// A wait lasts until the event that starts the node's next computation, or
/// completes its last step, a server's update, or the round of a federated
/// server or site. A federated client also waits while its upload is under way,
/// and any node while one of its edges is full.
struct timeline_span {
  /// Simulated or elapsed time in nanoseconds.
  int64_t begin = 0;
  int64_t end = 0;
  /// Index of the event that ends the span.
  uint32_t last = 0;
  /// For a wait for a full edge or an unfinished upload, the receiver;
  /// otherwise -1.
  int32_t receiver = -1;
  /// Idle, computing, waiting or down.
  node_activity activity = node_activity::idle;
};

/// Builds a node's timeline: contiguous spans from its first event to the end
/// of the run. Overlapping computations are merged.
class node_spans {
public:
  /// `events` and `rounds` must outlive this object.
  node_spans(size_t node, const event_index& events, const round_index& rounds)
    : node_(node), events_(&events), rounds_(&rounds) {}

  /// Processes the events added to both indices since the previous call.
  void follow();

  const std::vector<timeline_span>& all() const noexcept { return all_; }

  bool is_down_at(int64_t time) const;

private:
  void add_event(uint32_t event);

  /// Appends the spans up to `event`, at which the node can continue.
  void wait_until(uint32_t event);

  /// Appends the waits for full edges before the event `limit`, each preceded
  /// by a span of `activity`.
  void wait_for_edges(uint32_t limit, node_activity activity);

  /// Appends the wait of a federated client for the arrival of its last upload,
  /// but not beyond the event `limit`.
  void wait_for_upload(uint32_t limit);

  /// Appends a span that ends with event `last` at time `end`.
  void add(int64_t end, uint32_t last, node_activity activity,
           int32_t receiver = -1);

  size_t node_;
  const event_index* events_;
  const round_index* rounds_;
  std::vector<timeline_span> all_;
  /// Number of the node's events processed so far.
  size_t seen_ = 0;
  /// End of the last closed span.
  int64_t end_ = 0;
  uint32_t last_ = 0;
  uint32_t last_computation_ = 0;
  uint32_t last_crash_ = 0;
  bool is_down_ = false;
  /// The node's step count, and the event that last raised it.
  int32_t step_ = 0;
  uint32_t last_step_ = 0;
  /// The spans after this many are provisional: later events may change them.
  size_t closed_ = 0;
};

/// Returns the first span that ends after `time`.
std::vector<timeline_span>::const_iterator
first_after(const std::vector<timeline_span>& all, int64_t time);

/// Summarizes a time range that has too many spans to draw, as one character
/// for each of `columns` equal bins. 'A' (waiting) to 'Z' (computing) encode
/// the compute fraction, '-' means mostly idle, and '!' mostly down.
std::string summarize_spans(const std::vector<timeline_span>& all, int64_t from,
                            int64_t to, size_t columns);

} // namespace caps
