#pragma once

#include "runtime/cluster/control/process_group.hpp"

#include <chrono>
#include <functional>
#include <string>
#include <vector>

namespace caps {

/// Detects lost worker processes and, in an elastic run, restarts them with
/// exponential backoff. Not thread-safe.
class process_supervisor {
public:
  struct events {
    /// Called once per incarnation when a process is lost, with the reason and
    /// the time since it was last known to be alive.
    std::function<void(size_t process, const std::string& why,
                       std::chrono::nanoseconds silent)>
      lost;
    /// Called with the stream to a restarted process.
    std::function<void(size_t process, std::unique_ptr<byte_stream> stream)>
      arrived;
    /// Receives log messages.
    std::function<void(const std::string& text)> note;
  };

  process_supervisor(process_group& all, events what);

  /// Polls all processes once.
  /// @param may_restart whether lost processes may be restarted now
  void poll(bool may_restart);

private:
  using clock = std::chrono::steady_clock;

  struct incarnation_state {
    clock::time_point began;
    bool lost = false;
    /// When the process was last seen alive.
    clock::time_point seen;
    /// Earliest restart time, and the current backoff.
    clock::time_point again;
    clock::duration pause{0};
  };

  void lose(size_t process, const std::string& why);
  void restart_member(size_t process);

  process_group& all_;
  events events_;
  std::vector<incarnation_state> incarnations_;
};

} // namespace caps
