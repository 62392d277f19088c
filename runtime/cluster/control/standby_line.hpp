#pragma once

#include "runtime/cluster/failover/chronicle.hpp"
#include "runtime/cluster/transport/letterbox.hpp"

#include <cstddef>
#include <memory>
#include <optional>
#include <string>

namespace caps {

/// The process that takes the place of the head of a run if it dies, as the
/// head sees it. Any thread may call.
class standby_line {
public:
  virtual ~standby_line() = default;

  /// For people: "process 123", "host b".
  virtual std::string name() const = 0;

  /// Tells what is new; returns whether all that has ever been told has gone.
  virtual bool tell(const chronicle& x) = 0;

  /// Whether it could take over at once.
  virtual bool ready() = 0;

  /// What became of it, if it is there no more.
  virtual std::optional<std::string> loss() = 0;

  /// The run is over: there is nothing to take over.
  virtual void finish() = 0;
};

/// What is said to such a process. For one thread at a time.
class standby_talk {
public:
  explicit standby_talk(std::unique_ptr<byte_stream> stream);

  /// Tells what is new, or that the head lives; returns whether all has gone.
  bool tell(const chronicle& x);

  /// Whether the other end has begun to listen.
  bool ready();

  void finish();

  /// Why nothing can be told any more; empty if it can.
  const std::string& failure() const noexcept { return failure_; }

private:
  letterbox box_;
  letterbox::clock::time_point last_;
  size_t told_ = 0;
  bool ready_ = false;
  std::string failure_;
};

/// Bytes of a letter to a standby, at most: one tells the whole run so far.
inline constexpr size_t standby_letter_bytes_max = size_t{1} << 30;

} // namespace caps
