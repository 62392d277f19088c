#pragma once

#include "runtime/recording/format/recording_file.hpp"

#include <cstdint>
#include <filesystem>
#include <string>

// The file formats of the replay debugger's `export` command.

namespace caps {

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
