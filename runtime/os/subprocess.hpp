#pragma once

#include "runtime/os/file_descriptors.hpp"

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

#include <sys/types.h>

namespace caps {

struct subprocess_options {
  /// Contents of standard input.
  std::string input{};
  /// Descriptors that the program inherits as 3, 4 and so on.
  std::vector<int> files{};
  /// "NAME=value" entries that override the environment of this process.
  std::vector<std::string> environment{};
  /// Whether the kernel kills the program's group when this process dies.
  bool dies_with_parent = false;
};

/// An external program, started without a shell and searched for in `PATH`. It
/// inherits no unlisted descriptors and gets its own process group, so that
/// Ctrl-C reaches only the caller. The destructor terminates the group.
class subprocess {
public:
  /// Starts a program in the background, with its output on standard error.
  /// @param arguments the program, followed by its arguments
  /// @throws error if the program cannot be started
  explicit subprocess(const std::vector<std::string>& arguments,
                      const subprocess_options& options = {});
  ~subprocess();

  subprocess(subprocess&& other) noexcept;
  subprocess& operator=(subprocess&&) = delete;

  /// The process id, or -1 once `ended` has returned true.
  pid_t pid() const noexcept { return pid_; }

  /// Whether the program has exited.
  bool ended();

  /// Describes the exit, such as "failed with exit code 1".
  /// @pre `ended()`
  std::string exit_text() const;

  /// Waits up to `timeout` for the program to exit.
  void wait(std::chrono::milliseconds timeout);

  /// Lets the program outlive this object.
  void detach() noexcept { pid_ = -1; }

private:
  pid_t pid_ = -1;
  int status_ = 0;
  /// Closing this pipe kills the group; see `dies_with_parent`.
  unique_fd lifeline_;
};

/// The exit code and the standard streams of a program that has ended.
struct subprocess_result {
  int code = 0;
  std::string out;
  std::string err;
};

/// Runs a program like `subprocess`, with `input` on its standard input, and
/// waits for it.
/// @param environment see `subprocess_options`
/// @param package the Debian package to suggest if the program is missing
/// @throws error if it cannot be started or is killed
subprocess_result
capture_subprocess(const std::vector<std::string>& arguments,
                   const std::vector<std::string>& environment,
                   std::string_view input = {}, std::string_view package = {});

/// Returns a null-terminated array that points into `arguments`, for `exec`.
std::vector<char*> argument_vector(const std::vector<std::string>& arguments);

/// Returns the environment of this process as a null-terminated array.
/// @param overrides "NAME=value" entries, into which the result points
std::vector<char*> environment_with(const std::vector<std::string>& overrides);

/// Returns `text` as one word of a POSIX shell command, quoted only if needed.
/// Use it for every path or setting in a command that is printed for the user.
std::string shell_quote(std::string_view text);

/// Describes a status from `waitpid`, such as "failed with exit code 1".
std::string wait_status_text(int status);

/// Replaces this process by a program, which is searched for in `PATH`.
/// @param environment see `subprocess_options`
/// @throws error if it cannot be started
[[noreturn]] void replace_process(const std::vector<std::string>& arguments,
                                  const std::vector<std::string>& environment);

/// Returns the standard output of `capture_subprocess`.
/// @param package the Debian package to suggest if the program is missing
/// @throws input_error if the program is not installed
/// @throws error if it fails; the message includes its standard error
std::string run_subprocess(const std::vector<std::string>& arguments,
                           std::string_view package, std::string_view input);

} // namespace caps
