#pragma once

#include <fmt/format.h>

#include <chrono>
#include <functional>
#include <string>
#include <utility>

namespace caps {

/// Logs at most one line per second and reports how many were suppressed. Meant
/// for messages that untrusted clients can trigger. Not thread-safe.
class rate_limited_log {
public:
  explicit rate_limited_log(std::function<void(const std::string&)> next)
    : next_(std::move(next)) {}

  void write(const std::string& line) {
    auto now = std::chrono::steady_clock::now();
    if (now < again_) {
      ++suppressed_;
      return;
    }
    again_ = now + std::chrono::seconds{1};
    auto more = std::exchange(suppressed_, 0);
    next_(more == 0
            ? line
            : fmt::format("{} ({} earlier messages suppressed)", line, more));
  }

private:
  std::function<void(const std::string&)> next_;
  std::chrono::steady_clock::time_point again_{};
  size_t suppressed_ = 0;
};

} // namespace caps
