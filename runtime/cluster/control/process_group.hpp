#pragma once

#include "runtime/cluster/control/placement.hpp"
#include "runtime/cluster/transport/byte_stream.hpp"

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace caps {

/// The head's handle to a local or remote worker process.
class group_member {
public:
  virtual ~group_member() = default;

  /// Display name, such as "process 1" or "host b".
  virtual std::string name() const = 0;

  /// Returns the reason if the process has exited or timed out. This
  /// incarnation is then excluded from the run, even if it resumes.
  virtual std::optional<std::string> loss() = 0;

  /// Time without a heartbeat, if the process timed out.
  virtual std::chrono::nanoseconds silent_for() const { return {}; }

  /// Advances the cleanup of a lost process, without blocking.
  virtual void poll_cleanup() {}

  /// Waits up to `grace` for the process to exit, then kills it.
  virtual void finish(std::chrono::milliseconds grace) = 0;
};

/// The worker processes of a run, by index, and the launcher's callbacks for
/// managing them.
struct process_group {
  placement where{{}, 0};
  std::vector<std::unique_ptr<group_member>> members;
  /// The stream to each process.
  std::vector<std::unique_ptr<byte_stream>> streams;
  /// Restarts a lost process and replaces it in `members`. Returns false if
  /// that is not possible yet, and throws `error` on failure. Empty unless the
  /// run is elastic.
  std::function<bool(process_group& all, size_t process)> restart_member{};
  /// The stream to a restarted process. `next_arrival` returns each one once.
  struct arrival {
    size_t process = 0;
    std::unique_ptr<byte_stream> stream;
  };
  std::function<std::optional<arrival>()> next_arrival{};
  /// Returns the next process whose host asked to leave. Empty if hosts cannot
  /// leave.
  std::function<std::optional<size_t>()> next_leave{};
  /// Releases a leaving host once its process has exited.
  std::function<void(process_group& all, size_t process)> dismiss{};
  /// Downloads the recording shards after the processes have exited. Empty if
  /// the shards are local.
  std::function<void(process_group& all)> collect{};
  /// Returns the launcher's warnings since the last call, such as refused
  /// connections. May be empty.
  std::function<std::vector<std::string>()> take_warnings{};
};

} // namespace caps
