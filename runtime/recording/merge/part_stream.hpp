#pragma once

#include "runtime/recording/merge/async_io.hpp"
#include "runtime/recording/merge/clock_alignment.hpp"
#include "runtime/recording/merge/merge.hpp"
#include "runtime/recording/store/recording_part.hpp"
#include "runtime/recording/store/recording_writer.hpp"
#include "runtime/recording/store/rows.hpp"

#include <cstdint>
#include <filesystem>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace caps {

/// Streams the events of one recording part (the file of one process) into a
/// merge and tracks their new sequence numbers.
struct part_stream {
  part_stream(std::unique_ptr<recording_part> recording,
              const clock_offset& off)
    : part(std::move(recording)), clock(off),
      has_crashed(ends_in_crash(part->file)) {}

  /// Loads the first event into `next`. The stream needs exclusive use of the
  /// file until it is exhausted.
  void start() {
    rows.emplace(part->file);
    advance();
  }

  void advance() {
    event_row row;
    next.reset();
    if (!rows->next(row))
      return;
    row.time = clock.corrected(row.time);
    next = std::move(row);
  }

  /// Maps a sequence number in the part to that in the merged recording.
  /// Returns `nullopt` if the event has not been merged.
  std::optional<int64_t> number_of(int64_t sequence) const {
    if (sequence < 1 || sequence > std::ssize(merged))
      return std::nullopt;
    return merged[static_cast<size_t>(sequence - 1)];
  }

  /// Returns the origin of the part's `wall` times on the reference clock.
  int64_t created() const { return clock.corrected(part->created); }

  std::unique_ptr<recording_part> part;
  /// Offset from the reference clock: that of the first part with events.
  clock_offset clock;
  /// Whether a plugin crashed the process. The part then lacks the event that
  /// crashed. The merged recording ends before any event that this one caused,
  /// because no replay could reproduce it.
  bool has_crashed;
  std::optional<prefetcher> rows;
  std::optional<event_row> next;
  /// The new sequence numbers of the events merged so far.
  std::vector<int64_t> merged;
};

/// Streams in process order. They hold statements on their files and must not
/// move.
using part_stream_list = std::list<part_stream>;

/// Opens the parts of one run and aligns their clocks.
/// @param report receives the clock offsets, and remarks on skipped files
part_stream_list
open_part_streams(const std::vector<std::filesystem::path>& files,
                  merge_report& report);

/// Builds the metadata of the merged recording from the head's part or, if
/// that is missing, from another one; every part describes the entire run.
recording_metadata merged_metadata(const part_stream_list& parts);

} // namespace caps
