#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

#include <sys/types.h>

namespace caps {

/// An external program, started without a shell and searched for in `PATH`. It
/// inherits only the standard streams and gets its own process group, so that
/// Ctrl-C reaches only the caller. The destructor terminates the group.
class subprocess {
public:
  /// Starts a program in the background, with its output on standard error.
  /// @param arguments the program, followed by its arguments
  /// @throws error if the program cannot be started
  explicit subprocess(const std::vector<std::string>& arguments);
  ~subprocess();

  subprocess(subprocess&& other) noexcept;
  subprocess& operator=(subprocess&&) = delete;

  /// Whether the program has exited.
  bool ended();

  /// Waits up to `timeout` for the program to exit.
  void wait(std::chrono::milliseconds timeout);

  /// Lets the program outlive this object.
  void detach() noexcept { pid_ = -1; }

private:
  pid_t pid_ = -1;
};

/// Runs a program like `subprocess`, with `input` on its standard input, waits
/// for it and returns its standard output.
/// @param package the Debian package to suggest if the program is missing
/// @throws input_error if the program is not installed
/// @throws error if it fails; the message includes its standard error
std::string run_subprocess(const std::vector<std::string>& arguments,
                           std::string_view package, std::string_view input);

} // namespace caps
