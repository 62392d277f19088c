#pragma once

#include <chrono>
#include <filesystem>
#include <string>
#include <vector>

#include <sys/types.h>

namespace caps::test {

/// The exit status and output of a subprocess.
struct process_result {
  /// The exit code, or 128 + the signal that killed it.
  int code = -1;
  /// Whether the subprocess was killed after a timeout.
  bool timed_out = false;
  std::string out;
  /// Without the progress lines that only a slow machine prints.
  std::string err;
};

struct process_options {
  /// Working directory; inherited if empty.
  std::filesystem::path folder;
  /// "NAME=value" entries added to the inherited environment.
  std::vector<std::string> environment;
  /// File for standard output; captured if empty.
  std::filesystem::path output;
  /// File for standard error; captured if empty.
  std::filesystem::path errors;
};

/// Whether a sanitizer slows down the program under test.
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
inline constexpr bool has_sanitizer = true;
#else
inline constexpr bool has_sanitizer = false;
#endif

/// Default time limit for waits.
inline constexpr std::chrono::seconds default_timeout{has_sanitizer ? 480 : 60};

/// A subprocess under test. It runs in its own process group, which is killed
/// on destruction, so its descendants do not outlive the test unless they leave
/// the group.
class process {
public:
  using duration = std::chrono::milliseconds;

  /// Starts `arguments[0]` (a path) with the other arguments.
  explicit process(const std::vector<std::string>& arguments,
                   const process_options& options = {});

  ~process();

  process(const process&) = delete;
  process& operator=(const process&) = delete;

  pid_t pid() const noexcept { return pid_; }

  void send_signal(int signal) const;

  /// Whether the program has not ended yet.
  bool running();

  /// Waits for the subprocess to exit, and kills it after `limit`.
  process_result wait(duration limit = default_timeout);

private:
  bool reap(bool block);
  std::string output_text(int file) const;

  pid_t pid_ = -1;
  int status_ = 0;
  bool ended_ = false;
  int out_ = -1;
  int err_ = -1;
};

/// Runs a program to completion.
process_result run(const std::vector<std::string>& arguments,
                   const process_options& options = {});

/// Returns the live children of `pid`, oldest first. Omits the fork server
/// unless `all` is set.
std::vector<pid_t> children_of(pid_t pid, bool all = false);

/// Returns whether a process exists and is not a zombie.
bool is_alive(pid_t pid);

/// Waits until `condition()` holds; returns whether it did before `limit`.
template <class Condition>
bool wait_until(Condition condition, process::duration limit = default_timeout);

} // namespace caps::test

#include <thread>

template <class Condition>
bool caps::test::wait_until(Condition condition, process::duration limit) {
  auto deadline = std::chrono::steady_clock::now() + limit;
  while (!condition()) {
    if (std::chrono::steady_clock::now() > deadline)
      return false;
    std::this_thread::sleep_for(process::duration{5});
  }
  return true;
}
