// Checks the rows of a recording against their checksums.

#pragma once

#include "runtime/recording/format/query.hpp"
#include "runtime/recording/format/recording_file.hpp"
#include "runtime/recording/store/rows.hpp"

#include <cstdint>
#include <string>

namespace caps {

/// Row counts of a checked recording.
struct recording_contents {
  int64_t events = 0;
  int64_t metrics = 0;
  int64_t notes = 0;
  int64_t snapshots = 0;
  int64_t payloads = 0;
  int64_t transactions = 0;
  /// Whether the run finished. If not, it is still running or the recording was
  /// truncated after the last transaction.
  bool ended = false;
};

/// Checks every row of a recording against its checksum. On success, the
/// contents are exactly as written.
/// @throws data_error naming the first corrupt row
recording_contents check_integrity(recording_file& file);

/// The intact leading portion of a recording.
struct intact_prefix {
  /// The rows up to the last transaction before the corruption; all rows if
  /// there is no corruption.
  readable_rows rows;
  /// Whether the entire recording is intact and the run finished.
  bool ended = false;
  /// A one-line description of the first corruption; empty if there is none.
  std::string corruption;
};

/// Runs the checks of `check_integrity` and returns the prefix that passes
/// them. Later rows must not be trusted. `resume` thus continues from a damaged
/// recording.
/// @throws data_error if even the initial metadata is corrupt
intact_prefix find_intact_prefix(recording_file& file);

/// Reads the events of a recording in sequence order.
class event_reader {
public:
  /// Starts at event `first`.
  explicit event_reader(recording_file& file, int64_t first = 1);

  /// Reads the next event. Returns false at the end.
  /// @throws data_error if a column has the wrong type
  bool next(event_row& event);

  /// Returns the stored chained checksum of the last event read.
  int64_t chain() const noexcept { return chain_; }

private:
  std::string path_;
  query rows_;
  int64_t chain_ = 0;
};

} // namespace caps
