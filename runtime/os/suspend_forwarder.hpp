#pragma once

#include <cstddef>
#include <utility>

#include <sys/types.h>

namespace caps {

/// Suspends and resumes a child together with this process on Ctrl-Z. The
/// terminal does not signal children in other process groups.
class suspend_forwarder {
public:
  suspend_forwarder() = default;
  explicit suspend_forwarder(pid_t child);
  ~suspend_forwarder();

  suspend_forwarder(suspend_forwarder&& other) noexcept
    : place_(std::exchange(other.place_, unregistered)) {}
  suspend_forwarder& operator=(suspend_forwarder&& other) noexcept {
    std::swap(place_, other.place_);
    return *this;
  }

private:
  static constexpr size_t unregistered = -1;

  size_t place_ = unregistered;
};

} // namespace caps
