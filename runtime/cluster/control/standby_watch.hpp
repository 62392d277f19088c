#pragma once

#include "messages/run_control.hpp"
#include "runtime/cluster/control/process_group.hpp"
#include "runtime/cluster/failover/chronicle.hpp"

#include <chrono>
#include <functional>
#include <string>

namespace caps {

/// Sees to it that another process could take the place of the head of a run:
/// starts it, tells it what happens, and starts another one when it dies. For
/// one thread.
class standby_watch {
public:
  struct events {
    /// Up to where the processes need not tell anything again.
    std::function<void(const commit_ack&)> heard;
    /// For people.
    std::function<void(event_severity, const std::string& text)> note;
  };

  standby_watch(process_group& all, chronicle& told, events what);

  /// The run is over, or ends with this process.
  ~standby_watch();

  standby_watch(const standby_watch&) = delete;
  standby_watch& operator=(const standby_watch&) = delete;

  /// Has a look, while the run goes on.
  void look();

private:
  using clock = std::chrono::steady_clock;

  void begin();

  process_group& all_;
  chronicle& told_;
  events events_;
  /// Before then, no other one is started.
  clock::time_point again_;
  clock::time_point acknowledged_;
  commit_ack last_;
  /// Whether the one that is there could take over at once.
  bool ready_ = false;
};

} // namespace caps
