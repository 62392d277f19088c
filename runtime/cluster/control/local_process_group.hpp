#pragma once

#include "runtime/cluster/control/fork_server.hpp"
#include "runtime/cluster/control/process_group.hpp"
#include "runtime/engine/run.hpp"
#include "runtime/os/failure_detector.hpp"

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace caps {

/// Configuration of the worker processes that a head starts on its own host.
struct local_group_settings {
  placement where{{}, 0};
  /// The scenario for the workers to load.
  std::filesystem::path scenario_file;
  /// Compute threads per process.
  size_t threads = 1;
  /// Determines each process's heartbeat timeout.
  failure_detector detector{};
  /// Whether lost processes are restarted.
  bool restartable = false;
  recording_shard_paths parts{};
  /// See `launch_spec::resume_time`.
  std::optional<int64_t> resume_time{};
  /// Fork server for fast startup; may be null.
  std::shared_ptr<fork_server> forkserver{};
};

/// Starts the processes and connects them in a full mesh.
/// @throws error if a process or socket cannot be created
process_group start_local_group(local_group_settings settings);

/// Returns the number of descriptors that the head needs for `processes`
/// workers.
size_t local_group_descriptor_count(size_t processes);

} // namespace caps
