#pragma once

#include "runtime/bridge/protocols/method_call.hpp"

#include <memory>
#include <mutex>
#include <string>

#include <sys/types.h>

namespace caps {

/// The Python process that runs one protocol class for all nodes and runs of
/// this process. The nodes' state stays in C++, so the executor can be replaced
/// at any time. That happens after a crash, and in a forked process, which must
/// not use its parent's executor. Thread-safe; calls run one at a time.
class protocol_executor {
public:
  using duration = std::chrono::nanoseconds;

  /// Returns the executor of "file.py:Class" or "module:Class". Executors are
  /// cached, so a new one starts only for a new entry point or changed file
  /// contents. The files that it has loaded are added to
  /// `source_files::being_parsed`. Throws like `executor_channel::call`.
  static std::shared_ptr<protocol_executor> of(const std::string& entry_point,
                                               duration timeout);

  protocol_executor(std::string entry_point, const source_files& sources,
                    duration timeout);
  ~protocol_executor();

  const std::string& entry_point() const noexcept { return entry_point_; }

  const protocol_wire::class_description& description() const noexcept {
    return description_;
  }

  /// Calls `job` with exclusive use of a running process, under
  /// `retry_on_executor_exit`.
  void use(const std::function<void(executor_channel&, shared_file&)>& job);

private:
  struct process {
    process(std::shared_ptr<source_files> sources, duration timeout)
      : channel(executor_role::protocol, arena.descriptor(), std::move(sources),
                timeout) {}

    shared_file arena{"Python protocol"};
    executor_channel channel;
  };

  /// Starts the process and loads the class. Returns the encoded
  /// `class_description`.
  std::string start();
  void abandon_if_inherited() noexcept;

  std::string entry_point_;
  std::shared_ptr<source_files> sources_;
  duration load_timeout_;
  std::mutex mutex_;
  std::unique_ptr<process> process_;
  pid_t parent_ = -1;
  std::string encoded_description_;
  protocol_wire::class_description description_;
};

} // namespace caps
