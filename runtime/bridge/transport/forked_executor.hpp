#pragma once

#include "runtime/os/file_descriptors.hpp"

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <sys/types.h>

namespace caps {

struct python_fork_server;

/// The command that calls `main` in a module of _executor/process. Append the
/// descriptor of `make_archive_file`, and the other arguments of `main`.
std::vector<std::string> executor_command(const std::string& interpreter,
                                          std::string_view module);

/// The variables that this command needs, as "NAME=value".
std::vector<std::string> executor_environment();

/// Returns a file with the executors' Python code.
unique_fd make_archive_file();

/// The settings of a new executor. It also inherits the environment, working
/// directory, standard error and resource limits of this process.
struct forked_executor_options {
  /// "task", "protocol" or "program".
  std::string role;
  /// The executor's end of the connection.
  int socket = -1;
  /// A file to use as shared memory.
  int memory = -1;
  /// Time limit for importing PyTorch; zero for none.
  std::chrono::nanoseconds timeout{0};
};

/// Owns the process of one Python executor, for `executor_channel`. Importing
/// PyTorch is slow, so executors are forked from a server that has already
/// imported it. The interpreter is `CAPS_PYTHON`, or else `python3`.
///
/// The executor has its own process group, which the kernel kills when this
/// object is destroyed or this process dies. Not thread-safe.
class forked_executor {
public:
  /// Asks the `python_fork_server` for an executor, and starts a new server if
  /// none answers. If the new server fails too, `wait` reports the reason.
  /// @throws input_error if the interpreter cannot be started
  explicit forked_executor(const forked_executor_options& options);

  /// Sends a running executor `stop_signal_`, and SIGKILL two seconds later.
  ~forked_executor();

  /// Negative if the executor was never started.
  pid_t pid() const noexcept { return pid_; }

  /// Whether the time limit has passed before the executor existed.
  bool timed_out() const noexcept { return pid_ < 0 && !exit_text_; }

  /// Waits up to `timeout` for the executor to exit. Returns a description,
  /// such as "failed with exit code 1", or `nullopt` if it is still running.
  const std::optional<std::string>& wait(std::chrono::milliseconds timeout);

private:
  /// Returns false if the server has exited or refuses this process.
  bool request(const python_fork_server& server,
               const forked_executor_options& options);

  /// An executor survives SIGTERM, which schedulers send to all processes of a
  /// job, because the runtime still needs it to save the run. So this is
  /// SIGALRM, on which it prints its stack, except for a launched program.
  int stop_signal_;
  /// Receives the process id, and later the wait status.
  unique_fd reports_;
  /// Closing this pipe kills the process group.
  unique_fd lifeline_;
  pid_t pid_ = -1;
  std::optional<std::string> exit_text_;
};

/// Returns `torch.__version__` in the Python executors of this process; empty
/// before the first has started. Thread-safe.
std::string executor_pytorch_version();

} // namespace caps
