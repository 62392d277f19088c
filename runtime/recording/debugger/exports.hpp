#pragma once

#include "messages/base/atomic_file.hpp"
#include "runtime/recording/format/recording_file.hpp"

#include <cstdint>
#include <filesystem>
#include <string>
#include <string_view>

// The file formats of the replay debugger's `export` command.

namespace caps {

/// A buffered text file that is created atomically.
class export_file {
public:
  explicit export_file(const std::filesystem::path& path) : file_(path) {}

  void write(std::string_view text);

  /// Flushes the buffer and moves the file to its final path.
  void commit();

private:
  void flush();

  atomic_file file_;
  std::string buffer_;
};

/// Writes all metrics as CSV with the columns sequence, time (nanoseconds),
/// node, epoch, step, name and value; returns their number.
int64_t export_metrics(recording_file& recording,
                       const std::filesystem::path& file);

/// Writes the events that match `condition` (all if empty) as JSON Lines and
/// returns their number.
int64_t export_events(recording_file& recording, const std::string& condition,
                      const std::filesystem::path& file);

/// Exports a recording in the Trace Event Format for Perfetto (ui.perfetto.dev)
/// and chrome://tracing. Each node becomes a process with an actor thread and a
/// compute thread, messages become flow arrows, and metrics become counters.
/// Timestamps are the run's simulated or elapsed time. Returns the number of
/// events.
int64_t export_trace(recording_file& recording,
                     const std::filesystem::path& file);

} // namespace caps
