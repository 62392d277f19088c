#pragma once

#include "runtime/cluster/failover/chronicle.hpp"
#include "runtime/cluster/transport/letterbox.hpp"

#include <cstddef>
#include <memory>
#include <optional>
#include <string>

namespace caps {

/// The head's handle to its standby, the process that takes over if the head
/// fails. Thread-safe.
class standby_line {
public:
  virtual ~standby_line() = default;

  /// Display name, such as "process 123" or "host b".
  virtual std::string name() const = 0;

  /// Replicates new log entries; returns whether everything has been sent.
  virtual bool tell(const chronicle& x) = 0;

  /// Whether the standby is ready to take over.
  virtual bool ready() = 0;

  /// Returns the reason if the standby has exited or is unreachable.
  virtual std::optional<std::string> loss() = 0;

  /// Notifies the standby that the run has ended.
  virtual void finish() = 0;
};

/// The head's end of the log replication channel. Not thread-safe.
class standby_talk {
public:
  explicit standby_talk(std::unique_ptr<byte_stream> stream);

  /// Sends new log entries or a heartbeat; returns whether the buffer is empty.
  bool tell(const chronicle& x);

  /// Whether the standby has reported that it is ready.
  bool ready();

  void finish();

  /// The error that closed the channel; empty if there is none.
  const std::string& failure() const noexcept { return failure_; }

private:
  letterbox box_;
  letterbox::clock::time_point last_;
  size_t told_ = 0;
  bool ready_ = false;
  std::string failure_;
};

/// Size limit of a replication message, which may hold the entire log.
inline constexpr size_t standby_letter_bytes_max = size_t{1} << 30;

} // namespace caps
