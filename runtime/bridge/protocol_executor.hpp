#pragma once

#include "runtime/bridge/method_call.hpp"

#include <memory>
#include <mutex>
#include <string>

#include <sys/types.h>

namespace caps {

/// The Python process that runs one protocol class for all nodes and runs of
/// this process. It holds no state, so it is replaced if it was lost, or was
/// inherited through `fork`. Thread-safe; calls are serialized.
class protocol_executor {
public:
  using duration = std::chrono::nanoseconds;

  /// Returns the executor of "file.py:Class" or "module:Class". Its files
  /// become part of `source_files::being_parsed`. The first use of a file's
  /// content starts it. Throws like `executor_channel::call`.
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
  void use(const std::function<void(executor_channel&, shared_arena&)>& job);

private:
  struct process {
    process(std::shared_ptr<source_files> sources, duration timeout)
      : channel(executor_role::protocol, arena.file(), std::move(sources),
                timeout) {}

    shared_arena arena;
    executor_channel channel;
  };

  /// Returns the encoded description.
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
