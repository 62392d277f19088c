#pragma once

#include "messages/base/errors.hpp"
#include "runtime/cluster/control/child_process.hpp"
#include "runtime/cluster/control/launch_spec.hpp"
#include "runtime/os/file_descriptors.hpp"

#include <filesystem>
#include <functional>

#include <sys/types.h>

namespace caps {

/// The fork server has not answered, so the process may or may not exist. The
/// caller must therefore not start another one with the same sockets.
class fork_timeout_error : public error {
public:
  using error::error;
};

/// Starts node processes in milliseconds by forking this process as it was at
/// construction, so they share its libraries and dataset copy-on-write. A
/// helper process does the forking, because a multithreaded process cannot fork
/// safely. Not thread-safe.
class fork_server {
public:
  /// Entry point of a forked process; returns its exit code.
  using task
    = std::function<exit_code(const launch_spec& spec, size_t threads,
                              const std::filesystem::path& scenario_file)>;

  /// Maximum number of descriptors passed in one message. A request to fork
  /// that needs more throws `error`.
  static constexpr size_t files_max = 250;

  /// @pre no other thread holds a lock that forked processes need
  /// @throws error if the helper cannot be started
  explicit fork_server(const task& what);

  /// Stops the helper; forked processes keep running.
  ~fork_server();

  fork_server(const fork_server&) = delete;
  fork_server& operator=(const fork_server&) = delete;

  /// Forks a node process, which receives the sockets that `spec` names.
  /// @throws fork_timeout_error if the helper is idle for ten seconds without
  ///   answering. Time in which it is busy does not count, because forking with
  ///   a large dataset is slow. Do not call `start` again afterward: a late
  ///   answer would be taken for that of the next request.
  /// @throws error if the helper has exited or cannot fork
  child_process start(const std::filesystem::path& scenario_file,
                      size_t threads, const launch_spec& spec,
                      failure_detector detector);

private:
  pid_t pid_ = -1;
  unique_fd channel_;
};

} // namespace caps
