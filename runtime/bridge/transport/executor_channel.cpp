// Exchanges requests and replies with one Python executor, the subprocess that
// runs a user's task, protocol or launched program.

#include "runtime/bridge/transport/executor_channel.hpp"

#include "messages/base/options.hpp"
#include "models/kernels/device/device.hpp"
#include "runtime/bridge/transport/gpu_reports.hpp"
#include "runtime/os/file_descriptors.hpp"
#include "runtime/os/idle_timeout.hpp"
#include "runtime/os/memory_meter.hpp"
#include "runtime/os/python_command.hpp"
#include "runtime/os/standard_streams.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <cstring>

#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

namespace caps {

namespace {

/// How long an executor gets to exit by itself after its socket has closed.
constexpr std::chrono::seconds python_exit_grace{3};

const char* role_name(executor_role role) {
  constexpr std::array names{"task", "protocol", "program"};
  return names.at(static_cast<size_t>(role));
}

} // namespace

void retry_on_executor_exit(const std::function<void()>& attempt) {
  constexpr int attempts_max = 4;
  for (int count = 1;; ++count) {
    try {
      return attempt();
    } catch (const executor_exit_error& e) {
      if (count == attempts_max)
        throw executor_lost_error(fmt::format(
          "{}; giving up, because {} executors in a row ended during the same "
          "request; check the Python code for a crash or an exit, and the "
          "host for a lack of memory",
          e.what(), count));
      print_diagnostic("warning: {}; repeating the request in a new executor\n",
                       e.what());
    }
  }
}

executor_channel::executor_channel(executor_role role, int memory,
                                   std::shared_ptr<source_files> sources,
                                   std::chrono::nanoseconds timeout)
  : role_(role), sources_(std::move(sources)), timeout_(timeout) {
  auto [here, remote]
    = make_socket_pair(SOCK_STREAM, "connect to a Python executor");
  socket_ = std::move(here);
  process_.emplace(
    forked_executor_options{role_name(role), remote.get(), memory, timeout});
  if (process_->timed_out())
    fail_with_timeout();
  send_kept_sources();
}

executor_channel::executor_channel(const embeddable_python& python,
                                   std::shared_ptr<source_files> sources)
  : role_(executor_role::task), sources_(std::move(sources)) {
  auto [here, remote]
    = make_socket_pair(SOCK_STREAM, "connect to a Python executor");
  socket_ = std::move(here);
  start_embedded_executor(python, std::move(remote));
  send_kept_sources();
}

void executor_channel::send_kept_sources() {
  // A replay or resumed run must execute the Python files as the earlier run
  // saved them, so send those first.
  post(channel_wire::kept_sources{sources_->kept(), sources_->run().string()},
       timeout_);
}

executor_channel::~executor_channel() {
  close();
  if (process_)
    process_->wait(python_exit_grace);
}

void executor_channel::kill() noexcept {
  process_.reset();
  close();
}

void executor_channel::close() noexcept {
  socket_ = {};
}

wire_reader executor_channel::next_message() {
  for (;;) {
    uint64_t size = 0;
    std::memcpy(&size, receive(sizeof size).data(), sizeof size);
    wire_reader received{receive(size)};
    // Failures and reports of devices and source files can arrive at any time,
    // so they are handled here for all callers.
    if (received.holds<channel_wire::failure>()) {
      auto [text, is_fatal] = received.as<channel_wire::failure>();
      if (is_fatal)
        throw executor_lost_error(text, exit_code::failure);
      throw input_error(text);
    }
    if (received.holds<channel_wire::taken_device>()) {
      auto [name, slot] = received.as<channel_wire::taken_device>();
      note_device(name, slot);
      continue;
    }
    if (received.holds<channel_wire::gpu_usage>()) {
      auto usage = received.as<channel_wire::gpu_usage>();
      note_task_gpu(usage.description, usage.peak_bytes, usage.obstacle);
      continue;
    }
    if (received.holds<channel_wire::nondeterministic_operator>()) {
      note_nondeterministic_operator(
        received.as<channel_wire::nondeterministic_operator>().name);
      continue;
    }
    if (received.holds<channel_wire::failed_pass>())
      throw failed_pass_error(received.as<channel_wire::failed_pass>().id);
    if (received.holds<channel_wire::wrong_guess>())
      throw wrong_guess_error{};
    if (!received.holds<channel_wire::loaded_source>())
      return received;
    auto [path, content] = received.as<channel_wire::loaded_source>();
    sources_->add(path, std::move(content));
  }
}

void executor_channel::send_frame(std::string& frame) {
  uint64_t size = frame.size() - sizeof size;
  std::memcpy(frame.data(), &size, sizeof size);
  for (std::string_view bytes = frame; !bytes.empty();) {
    auto count = ::send(socket_.get(), bytes.data(), bytes.size(),
                        MSG_NOSIGNAL | MSG_DONTWAIT);
    if (count >= 0)
      bytes.remove_prefix(static_cast<size_t>(count));
    else if (errno == EAGAIN)
      await(POLLOUT);
    else
      fail_with_exit_status();
  }
}

std::string_view executor_channel::receive(size_t size) {
  if (unread_.size() < size) {
    // Read ahead, so that the size and the content of most messages take one
    // system call. Replacing the buffer frees the memory of a large message.
    constexpr size_t capacity_min = 4096;
    std::string buffer(std::max(size, capacity_min), '\0');
    auto filled = unread_.copy(buffer.data(), unread_.size());
    while (filled < size) {
      auto count = ::recv(socket_.get(), buffer.data() + filled,
                          buffer.size() - filled, MSG_DONTWAIT);
      if (count > 0)
        filled += static_cast<size_t>(count);
      else if (count < 0 && errno == EAGAIN)
        await(POLLIN);
      else
        fail_with_exit_status();
    }
    input_.swap(buffer);
    unread_ = {input_.data(), filled};
  }
  return std::exchange(unread_, unread_.substr(size)).substr(0, size);
}

void executor_channel::await(short events) {
  // Count poll intervals instead of reading a clock, so that a suspension of
  // this process, such as by Ctrl-Z, does not cause a timeout.
  constexpr std::chrono::milliseconds interval{100};
  pollfd watched{socket_.get(), events, 0};
  uint64_t earlier_ticks = 0;
  for (auto waited = interval; ::poll(&watched, 1, interval.count()) <= 0;
       waited += interval) {
    if (process_ && process_->wait({})) // its children may keep the socket open
      fail_with_exit_status();
    // Some requests may take any time, as long as the executor uses the CPU.
    if (limits_only_idle_time_) {
      auto used_ticks = cpu_ticks_of(
        process_tree_of(process_ ? process_->pid() : ::getpid()));
      if (std::exchange(earlier_ticks, used_ticks) != used_ticks)
        waited = std::chrono::milliseconds::zero();
    }
    if (timeout_.count() > 0 && waited >= timeout_)
      fail_with_timeout();
  }
}

void executor_channel::fail_with_timeout() {
  kill(); // a forked executor prints its stack
  throw executor_lost_error(fmt::format(
    "the Python executor did not respond within {}; if the {} is only slow, "
    "increase {}",
    to_text(timeout_), role_name(role_),
    role_ == executor_role::task ? "task.timeout" : "protocol.python_timeout"));
}

void executor_channel::fail_with_exit_status() {
  auto status = process_ ? process_->wait(python_exit_grace) : std::nullopt;
  throw executor_exit_error(
    fmt::format("the Python executor ({}) {}", python_interpreter(),
                status.value_or("closed its connection")));
}

} // namespace caps
