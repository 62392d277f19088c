#pragma once

#include "runtime/recording/format/timeline/client_availability.hpp"
#include "runtime/recording/format/timeline/participation.hpp"
#include "runtime/recording/format/timeline/spans.hpp"

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

namespace caps {

/// When each node of a recorded run computed, and when it waited for which
/// other node. The viewer and the debugger both report from it. Nodes and
/// events are indices, as in `event_index`.
class run_timeline {
public:
  /// Reads no events yet. `file` must outlive this object.
  /// @throws data_error if the recording's outline is corrupt
  explicit run_timeline(recording_file& file);

  run_timeline(const run_timeline&) = delete;
  run_timeline& operator=(const run_timeline&) = delete;

  /// Spends about `time` of wall-clock time on loading events, and returns
  /// whether more remain.
  bool read(std::chrono::nanoseconds time);

  const event_index& events() const noexcept { return events_; }
  const round_index& rounds() const noexcept { return rounds_; }
  const std::vector<node_spans>& spans() const noexcept { return spans_; }
  const client_availability& availability() const noexcept {
    return availability_;
  }

  /// Returns the turns of a federated run's clients. The result is valid until
  /// `read` loads more events.
  const participation& clients() const;

  /// Returns the timeline that knows best what the nodes did after `event`. An
  /// activity shows only in the event that ends it, which a fork may have
  /// changed. So up to a fork point, this is the timeline of the parent, if
  /// that can be found and has ended. It is loaded on first use.
  const run_timeline& as_of(uint32_t event) const;

  /// The last event that a fork shares with its parent; `no_event` for none.
  uint32_t fork_point() const;

  /// Returns the span that `node` is in after `event`; null before the node's
  /// first event.
  const timeline_span* span_after(size_t node, uint32_t event) const;

  /// Returns a span of `node` as one part, or if it is a wait, divided by cause
  /// as in the time breakdown. The result is never empty.
  std::vector<activity_part> parts_of(size_t node,
                                      const timeline_span& span) const;

  /// Returns the part of `span_after` that covers the time of `event`, or an
  /// idle part if there is no span. If the node is offline and not down,
  /// returns that period instead.
  activity_part part_after(size_t node, uint32_t event) const;

  /// Returns the activity and the node that account for most of `parts_of`,
  /// with the times of the whole span.
  activity_part main_part(size_t node, const timeline_span& span) const;

  /// Defines the SQL functions wait_seconds(sequence) and wait_source(sequence)
  /// on the file: the length of the wait that an event ended, and the id of
  /// the node whose work or full edge took most of it, or NULL. This object
  /// must outlive all queries that call them.
  void add_sql_functions();

private:
  /// Null if there is no parent to use; see `as_of`.
  const run_timeline* parent() const;

  /// Null if the event with this sequence number ended no wait.
  const timeline_span* wait_ended_by(int64_t sequence) const;

  recording_file& file_;
  event_index events_;
  round_index rounds_;
  critical_path path_;
  std::vector<node_spans> spans_;
  client_availability availability_;
  /// The sequence number of the fork point; 0 for none.
  int64_t forked_after_ = 0;
  /// Both are filled on first use.
  mutable std::optional<participation> clients_;
  mutable std::optional<std::unique_ptr<recording_file>> parent_;
};

} // namespace caps
