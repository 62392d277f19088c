#pragma once

#include "messages/base/errors.hpp"
#include "models/io/safetensors.hpp"
#include "runtime/bridge/forked_worker.hpp"
#include "runtime/os/file_descriptors.hpp"
#include "runtime/scenario/source_files.hpp"

#include <nlohmann/json.hpp>

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// A request or reply. On the socket, it is a 64-bit length followed by a
/// safetensors file with the fields in its metadata.
struct worker_message {
  nlohmann::json fields = nlohmann::json::object();
  std::vector<named_tensor> tensors{};

  /// Returns the tensor called `name`; undefined if there is none.
  at::Tensor tensor(std::string_view name) const;
};

/// A Python worker has crashed, timed out or become unusable.
class worker_lost_error : public error {
public:
  explicit worker_lost_error(const std::string& message,
                             exit_code status = exit_code::lost)
    : error(message, status) {}
};

/// A Python worker has exited or was killed.
class worker_exit_error : public worker_lost_error {
public:
  using worker_lost_error::worker_lost_error;
};

/// Calls `attempt` again, with a warning, whenever it throws
/// `worker_exit_error`. A repeated attempt must start a new worker. Timeouts
/// and exceptions of Python code are not repeated.
/// @throws worker_lost_error if four attempts have lost their worker
void retry_on_worker_exit(const std::function<void()>& attempt);

/// The kind of user code that a worker runs.
enum class worker_role : uint8_t { task, protocol, program };

/// Owns a `forked_worker` and the socket to it. Not thread-safe.
class worker_channel {
public:
  /// @param memory a file that the worker gets as shared memory, or a program
  ///   as its standard output
  /// @param sources provides the kept files, and receives those that the worker
  ///   loads
  /// @param timeout for importing PyTorch; zero for none
  /// @throws input_error if the interpreter cannot be started
  /// @throws worker_lost_error after `timeout`
  worker_channel(worker_role role, int memory,
                 std::shared_ptr<source_files> sources,
                 std::chrono::nanoseconds timeout = {});

  /// Gives the worker a moment to flush its files and exit.
  ~worker_channel();

  /// Calls a method of the worker and waits for the reply.
  /// @param timeout zero for none
  /// @throws input_error with the traceback if the method raises an exception
  /// @throws worker_lost_error, after which the channel is unusable
  worker_message call(const std::string& method, const worker_message& request,
                      std::chrono::nanoseconds timeout);

  /// The two halves of `call`, for a worker that sends several messages.
  void post(const std::string& method, const worker_message& request,
            std::chrono::nanoseconds timeout);
  worker_message next_message();

  /// Ends the worker at once.
  void kill() noexcept { process_.reset(); }

  /// Tells the worker to exit, without waiting.
  void close() noexcept;

  /// Ends a worker that has exceeded the time limit of the latest call.
  /// @throws worker_lost_error
  [[noreturn]] void fail_with_timeout();

private:
  void send_kept_sources();
  void send_file(const tensor_file& message);
  tensor_file receive_file();
  void send(std::string_view bytes);
  std::string receive(size_t size);
  /// Waits until the socket is ready for the `poll` events.
  void await(short events);
  [[noreturn]] void fail_with_exit_status();

  worker_role role_;
  std::shared_ptr<source_files> sources_;
  std::optional<forked_worker> process_;
  unique_fd socket_;
  /// The time limit of the current call.
  std::chrono::nanoseconds timeout_{0};
};

} // namespace caps
