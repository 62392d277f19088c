#pragma once

#include "runtime/recording/format/recording_file.hpp"

#include <cstdint>
#include <filesystem>

namespace caps {

/// Exports a recording in the Trace Event Format for Perfetto (ui.perfetto.dev)
/// and chrome://tracing. Each node becomes a process with an actor thread and a
/// compute thread, messages become flow arrows, and metrics become counters.
/// Timestamps are the run's simulated or elapsed time. Returns the number of
/// events.
int64_t export_trace(recording_file& recording,
                     const std::filesystem::path& file);

} // namespace caps
