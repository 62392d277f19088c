#pragma once

#include "actors/observation/event_sink.hpp"

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

// With client-level privacy, a run on the real clock records no events, and its
// run snapshots hold only what has been released: the server's noised state and
// the metrics. A recording finds its snapshots by event, so the latest of these
// has a file of its own.

namespace caps {

/// The name of that file in the run's directory.
inline constexpr auto server_snapshot_name = "server.snapshot";

/// Takes the place of the recorder, but receives only run snapshots.
class server_snapshot_sink final : public event_sink {
public:
  /// For a node process, which sends its shares to the head.
  server_snapshot_sink() = default;

  /// @param from the snapshot from which the run resumes; may be null
  server_snapshot_sink(const std::filesystem::path& folder,
                       const run_snapshot* from);

  event_ticket begin(const event_begin&) override { return {}; }
  void end(const event_end&) override {}

  run_snapshot_times run_snapshots() const override {
    return run_snapshot_times::regularly;
  }

  /// Replaces the file. If that fails, it warns, and the run continues.
  void add_run_snapshot(run_snapshot snapshot) override;

private:
  std::filesystem::path file_;
  /// The metrics since the start of the run; see `run_snapshot::observed`.
  std::vector<std::string> observed_;
};

/// Returns nothing if the run's directory has no such snapshot.
/// @throws error if it is corrupt
std::optional<run_snapshot>
read_server_snapshot(const std::filesystem::path& folder);

} // namespace caps
