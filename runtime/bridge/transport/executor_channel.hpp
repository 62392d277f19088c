#pragma once

#include "messages/base/errors.hpp"
#include "runtime/bridge/transport/channel_wire.hpp"
#include "runtime/bridge/transport/embedded_python.hpp"
#include "runtime/bridge/transport/forked_executor.hpp"
#include "runtime/bridge/transport/wire_codec.hpp"
#include "runtime/os/file_descriptors.hpp"
#include "runtime/scenario/source_files.hpp"

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace caps {

/// A Python executor has crashed, timed out or become unusable.
class executor_lost_error : public error {
public:
  explicit executor_lost_error(const std::string& message,
                               exit_code status = exit_code::lost)
    : error(message, status) {}
};

/// A Python executor has exited or was killed.
class executor_exit_error : public executor_lost_error {
public:
  using executor_lost_error::executor_lost_error;
};

/// A pass of a private run has made an executor's GPU unusable. A new executor
/// can repeat the job without that pass.
class failed_pass_error : public executor_lost_error {
public:
  explicit failed_pass_error(uint64_t pass)
    : executor_lost_error("a pass has failed on the GPU"), id(pass) {}

  uint64_t id;
};

/// See `channel_wire::wrong_guess`. The same executor can repeat the job.
struct wrong_guess_error : std::exception {};

/// Calls `attempt`, and repeats the call with a warning whenever it throws
/// `executor_exit_error`. A repeated attempt must start a new executor.
/// Timeouts and exceptions of Python code are not retried.
/// @throws executor_lost_error if four attempts have lost their executor
void retry_on_executor_exit(const std::function<void()>& attempt);

/// The kind of user code that an executor runs.
enum class executor_role : uint8_t { task, protocol, program };

/// The connection to one Python executor, which is a subprocess that runs the
/// user's task, protocol or launched program.
///
/// The channel owns the process and a socket to it. Each message on the socket
/// is a 64-bit size followed by a record (see wire_codec.hpp). Not thread-safe.
class executor_channel {
public:
  /// @param memory a file descriptor: the shared memory of a task or a
  ///   protocol, or the standard output of a launched program
  /// @param sources provides the source files that an earlier run saved, and
  ///   receives the files that the executor loads
  /// @param timeout for importing PyTorch; zero for none
  /// @throws input_error if the interpreter cannot be started
  /// @throws executor_lost_error after `timeout`
  executor_channel(executor_role role, int memory,
                   std::shared_ptr<source_files> sources,
                   std::chrono::nanoseconds timeout = {});

  /// Connects to a task's executor within this process, which cannot be killed.
  executor_channel(const embeddable_python& python,
                   std::shared_ptr<source_files> sources);

  /// Gives the executor a moment to flush its files and exit.
  ~executor_channel();

  /// Calls the executor's method that is named like the request, and waits for
  /// the reply.
  /// @param timeout zero for none
  /// @throws input_error with the traceback if the method raises an exception
  /// @throws executor_lost_error, after which the channel is unusable
  template <class Request>
  typename Request::reply call(const Request& request,
                               std::chrono::nanoseconds timeout) {
    post(request, timeout);
    return next_message().as<typename Request::reply>();
  }

  /// Like `call`, for a request that may take any time as long as it makes
  /// progress. `timeout` starts again whenever the executor or one of its child
  /// processes has used CPU time.
  template <class Request>
  typename Request::reply call_while_active(const Request& request,
                                            std::chrono::nanoseconds timeout) {
    post(request, timeout);
    limits_only_idle_time_ = true;
    return next_message().as<typename Request::reply>();
  }

  /// Sends a record without waiting for a reply. Use it with `next_message` if
  /// the executor answers with several messages.
  template <class Record>
  void post(const Record& record, std::chrono::nanoseconds timeout) {
    std::string frame(sizeof(uint64_t), '\0');
    wire_writer{frame}.message(record);
    timeout_ = timeout;
    limits_only_idle_time_ = false;
    send_frame(frame);
  }

  /// Waits for the executor's next message, and throws like `call`. The result
  /// is valid until another message is received.
  wire_reader next_message();

  /// Ends the executor at once.
  void kill() noexcept;

  /// Tells the executor to exit, without waiting.
  void close() noexcept;

  /// Ends an executor that has exceeded the time limit of the latest call.
  /// @throws executor_lost_error
  [[noreturn]] void fail_with_timeout();

private:
  void send_kept_sources();
  /// Fills in the size at the start of `frame`, and sends it.
  void send_frame(std::string& frame);
  /// Returns the next `size` bytes, valid until the next call.
  std::string_view receive(size_t size);
  /// Waits until the socket is ready for the `poll` events.
  void await(short events);
  [[noreturn]] void fail_with_exit_status();

  executor_role role_;
  std::shared_ptr<source_files> sources_;
  /// Empty for an executor within this process.
  std::optional<forked_executor> process_;
  unique_fd socket_;
  /// The receive buffer, and its part that `receive` has yet to return.
  std::string input_;
  std::string_view unread_;
  /// The time limit of the current call.
  std::chrono::nanoseconds timeout_{0};
  bool limits_only_idle_time_ = false;
};

} // namespace caps
