#pragma once

#include <functional>
#include <string>
#include <string_view>

#include <sys/types.h>

namespace caps::test {

/// A child process on a pseudo-terminal that a test can type into.
class terminal {
public:
  /// Runs `program` in a forked child; its return value is the exit code.
  explicit terminal(const std::function<int()>& program);
  ~terminal();

  terminal(const terminal&) = delete;
  terminal& operator=(const terminal&) = delete;

  void type(std::string_view keys);

  /// Consumes output up to and including `text`; returns false after ten
  /// seconds without a match.
  bool shows(std::string_view text);

  /// Returns all output read so far.
  const std::string& screen() const noexcept { return screen_; }

  /// Presses `key` periodically until the process exits. Returns the exit code,
  /// or -1 on a timeout or signal.
  int leave(std::string_view key);

private:
  bool read_some();

  pid_t process_ = -1;
  int screen_descriptor_ = -1;
  std::string screen_;
  size_t consumed_ = 0;
};

} // namespace caps::test
