#pragma once

#include "messages/run_control.hpp"
#include "runtime/cluster/control/process_group.hpp"
#include "runtime/cluster/failover/chronicle.hpp"

#include <chrono>
#include <functional>
#include <string>

namespace caps {

/// Supervises the standby from the head: starts it, replicates the log to it,
/// and replaces it if it fails. Not thread-safe.
class standby_watch {
public:
  struct events {
    /// Receives the watermark up to which workers may discard their reports.
    std::function<void(const commit_ack&)> heard;
    /// Receives log messages.
    std::function<void(event_severity, const std::string& text)> note;
  };

  standby_watch(process_group& all, chronicle& told, events what);

  /// Shuts the standby down.
  ~standby_watch();

  standby_watch(const standby_watch&) = delete;
  standby_watch& operator=(const standby_watch&) = delete;

  /// Polls the standby and replicates new entries. Call it periodically.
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
