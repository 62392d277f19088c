#pragma once

#include "runtime/recording/format/recording_file.hpp"

#include <chrono>
#include <cstdint>
#include <limits>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace caps {

/// The fields of an event that the viewer and the time breakdown need. Nodes
/// are indices into `recording_file::nodes`, and events are indices into the
/// `event_index`.
struct indexed_event {
  static constexpr uint32_t no_event = std::numeric_limits<uint32_t>::max();
  static constexpr int32_t unknown = std::numeric_limits<int32_t>::min();

  /// Simulated or elapsed time in nanoseconds.
  int64_t time = 0;
  uint64_t bytes = 0;
  /// The event whose handling sent this message or began this computation.
  uint32_t cause = no_event;
  /// The sender (-1 for none) and the receiver.
  int32_t source = -1;
  int32_t node = -1;
  /// The node's step count after the event.
  int32_t step = 0;
  int32_t staleness = unknown;
  /// The low bits of the content's digest.
  uint32_t digest = 0;
  /// NaN if absent.
  float loss = 0;
  float norm = 0;
  /// Index into `event_index::kinds`.
  uint8_t kind = 0;

  /// Whether this is a message between two different nodes.
  bool travels() const { return source >= 0 && source != node; }

  /// Whether this is a message whose sender, receiver and cause are known.
  bool has_route() const { return travels() && node >= 0 && cause != no_event; }
};

/// A period in which a node waited because its edge to `receiver` was full. It
/// lasts from the event `first` to the event `last`, if that is known.
struct full_edge_wait {
  uint32_t first = 0;
  uint32_t last = indexed_event::no_event;
  int32_t receiver = -1;
};

/// An in-memory index of a recording's events (about 50 bytes each), so that
/// the viewer can draw any time range quickly. Long and live recordings are
/// loaded incrementally.
///
/// On the real clock, adjacent timestamps may be out of order; the index clamps
/// them to be non-decreasing.
class event_index {
public:
  /// Creates an empty index.
  explicit event_index(recording_file& file);

  /// Loads events for approximately `time`, stopping at the first corrupt or
  /// missing one.
  /// @returns whether more events remain
  /// @throws error if the read is canceled
  bool read(recording_file& file, std::chrono::nanoseconds time);

  size_t size() const noexcept { return events_.size(); }
  const indexed_event& operator[](size_t i) const { return events_[i]; }

  /// Convert between indices and the recording's sequence numbers. Numbers
  /// before the first event map to `no_event`, and those after the last to the
  /// last.
  int64_t number_of(size_t i) const { return first_ + static_cast<int64_t>(i); }
  uint32_t place_of(int64_t number) const;

  /// Returns the time of an event by its sequence number; 0 before the first.
  int64_t time_of_number(int64_t number) const {
    auto i = place_of(number);
    return i == indexed_event::no_event ? 0 : events_[i].time;
  }

  /// How many events began at this time or before.
  size_t count_until(int64_t time) const;

  /// Time of the last event.
  int64_t end() const { return events_.empty() ? 0 : events_.back().time; }

  /// Returns when the message was sent or the computation started; the event's
  /// own time if it has no cause.
  int64_t begin_of(const indexed_event& event) const {
    return event.cause == indexed_event::no_event ? event.time
                                                  : events_[event.cause].time;
  }

  /// Whether `event` ends a computation whose start is known.
  bool is_computation(const indexed_event& event) const;

  /// Returns the event that started a computation. A timer without delay only
  /// continues the event that has set it, so that one is returned instead.
  /// @pre `is_computation(computation)`
  uint32_t starter_of(const indexed_event& computation) const;

  /// Returns the event that led to `event`, looking through timers: if `event`
  /// is a timer, follows its causes back to the first event that is not a
  /// timer. A launched program, for example, resumes by a timer after a
  /// message, and has really waited for that message. Only causes after `since`
  /// are followed.
  uint32_t trigger_of(uint32_t event, uint32_t since) const;

  const std::vector<std::string>& kinds() const noexcept { return kinds_; }

  /// Returns the events that a node handled, in order.
  const std::vector<uint32_t>& of_node(size_t node) const {
    return by_node_[node];
  }

  /// Returns a node's waits that end after the event `after` and begin before
  /// the event `before`, in order.
  std::span<const full_edge_wait> full_edge_waits(size_t node, uint32_t after,
                                                  uint32_t before) const;

  /// Returns the number of leading events that are identical in both runs.
  size_t common_prefix_length(const event_index& other) const;

  /// The longest time that a message was in flight, in nanoseconds and in
  /// events. A message's event is its arrival, so these bound how far ahead the
  /// viewer must search for messages in flight.
  int64_t max_latency() const noexcept { return max_latency_; }
  size_t max_event_gap() const noexcept { return max_event_gap_; }

  /// Why loading stopped early; empty if it did not.
  const std::string& problem() const noexcept { return problem_; }

private:
  bool read_until(recording_file& file,
                  std::chrono::steady_clock::time_point end);
  void add(const indexed_event& event);
  /// Begins or ends a wait with the last event.
  void track_full_edge(int32_t receiver);
  uint8_t kind_of(std::string_view name);

  int64_t first_ = 0;
  /// Node index by ID.
  std::unordered_map<int64_t, int32_t> positions_;
  std::vector<indexed_event> events_;
  std::vector<std::string> kinds_;
  std::vector<std::vector<uint32_t>> by_node_;
  std::vector<std::vector<full_edge_wait>> full_edge_waits_;
  int64_t max_latency_ = 0;
  size_t max_event_gap_ = 0;
  std::string problem_;
};

} // namespace caps
