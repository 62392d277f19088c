#pragma once

#include "messages/base/errors.hpp"

#include <chrono>
#include <condition_variable>
#include <exception>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

namespace caps {

/// Forces the process to exit if teardown after a run takes too long, typically
/// because an actor system waits for threads or connections. Destroying the
/// watchdog disarms it, so declare it before the objects that it guards.
class shutdown_watchdog {
public:
  /// @param limit maximum duration of the teardown. After a successful run,
  ///   only its idle time counts; see `idle_timeout`.
  explicit shutdown_watchdog(std::chrono::milliseconds limit
                             = std::chrono::seconds{10});

  /// Calls `f` and arms the watchdog when it returns or throws. A forced exit
  /// uses the `code` and `text` of the result, or those of the exception.
  template <class F>
  auto bound(F f) {
    try {
      auto end = f();
      arm(end.code, end.text);
      return end;
    } catch (const error& e) {
      arm(e.code(), message_of(e));
      throw;
    } catch (const std::exception& e) {
      arm(exit_code::failure, message_of(e));
      throw;
    }
  }

private:
  struct pending_exit {
    exit_code code = exit_code::success;
    std::string text;
  };

  void arm(exit_code code, const std::string& text);
  void watch(const std::stop_token& stop);

  std::chrono::milliseconds limit_;
  std::mutex mutex_;
  std::condition_variable_any changed_;
  std::optional<pending_exit> pending_exit_;
  std::jthread thread_;
};

} // namespace caps
