#include "runtime/bridge/worker_channel.hpp"

#include "messages/base/options.hpp"
#include "runtime/os/file_descriptors.hpp"
#include "runtime/os/python_command.hpp"
#include "runtime/os/standard_streams.hpp"

#include <ATen/ops/empty.h>

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <cstring>

#include <poll.h>
#include <sys/socket.h>

namespace caps {

namespace {

constexpr std::chrono::seconds python_exit_grace{3};

const char* role_name(worker_role role) {
  constexpr std::array names{"task", "protocol", "program"};
  return names.at(static_cast<size_t>(role));
}

} // namespace

at::Tensor worker_message::tensor(std::string_view name) const {
  auto i = std::ranges::find(tensors, name, &named_tensor::name);
  return i != tensors.end() ? i->value : at::Tensor{};
}

void retry_on_worker_exit(const std::function<void()>& attempt) {
  constexpr int attempts_max = 4;
  for (int count = 1;; ++count) {
    try {
      return attempt();
    } catch (const worker_exit_error& e) {
      if (count == attempts_max)
        throw worker_lost_error(fmt::format(
          "{}; giving up, because {} workers in a row ended during the same "
          "request; check the Python code for a crash or an exit, and the "
          "host for a lack of memory",
          e.what(), count));
      print_diagnostic("warning: {}; repeating the request in a new worker\n",
                       e.what());
    }
  }
}

worker_channel::worker_channel(worker_role role, int memory,
                               std::shared_ptr<source_files> sources,
                               std::chrono::nanoseconds timeout)
  : role_(role), sources_(std::move(sources)), timeout_(timeout) {
  auto [here, remote]
    = make_socket_pair(SOCK_STREAM, "connect to a Python worker");
  socket_ = std::move(here);
  process_.emplace(
    forked_worker_options{role_name(role), remote.get(), memory, timeout});
  if (process_->timed_out())
    fail_with_timeout();
  send_kept_sources();
}

worker_channel::~worker_channel() {
  close();
  if (process_)
    process_->wait(python_exit_grace);
}

void worker_channel::close() noexcept {
  socket_ = {};
}

worker_message worker_channel::call(const std::string& method,
                                    const worker_message& request,
                                    std::chrono::nanoseconds timeout) {
  post(method, request, timeout);
  return next_message();
}

void worker_channel::post(const std::string& method,
                          const worker_message& request,
                          std::chrono::nanoseconds timeout) {
  timeout_ = timeout;
  send_file(
    {request.tensors, {{"method", method}, {"fields", request.fields.dump()}}});
}

/// Source files travel in both directions as byte tensors named by their paths,
/// in messages that have the key "sources" and get no reply.
void worker_channel::send_kept_sources() {
  tensor_file message{{}, {{"sources", sources_->run().string()}}};
  for (const auto& [file, content] : sources_->kept()) {
    auto bytes = at::empty({std::ssize(content)}, at::kByte);
    std::ranges::copy(content, static_cast<char*>(bytes.data_ptr()));
    message.tensors.push_back({file, std::move(bytes)});
  }
  send_file(message);
}

void worker_channel::send_file(const tensor_file& message) {
  auto body = to_safetensors(message);
  uint64_t size = body.size();
  send(body.insert(0, reinterpret_cast<const char*>(&size), sizeof size));
}

tensor_file worker_channel::receive_file() {
  uint64_t size = 0;
  std::memcpy(&size, receive(sizeof size).data(), sizeof size);
  return from_safetensors(receive(size), "the reply of a Python worker",
                          checksums::verified_if_present);
}

worker_message worker_channel::next_message() {
  auto reply = receive_file();
  for (; reply.metadata.contains("sources"); reply = receive_file())
    for (const auto& [file, bytes] : reply.tensors) {
      const auto* first = static_cast<const char*>(bytes.data_ptr());
      sources_->add(file, {first, first + bytes.nbytes()});
    }
  if (auto i = reply.metadata.find("error"); i != reply.metadata.end())
    throw input_error(i->second);
  if (auto i = reply.metadata.find("fatal"); i != reply.metadata.end())
    throw worker_lost_error(i->second, exit_code::failure);
  return {nlohmann::json::parse(reply.metadata.at("fields")),
          std::move(reply.tensors)};
}

void worker_channel::send(std::string_view bytes) {
  while (!bytes.empty()) {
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

std::string worker_channel::receive(size_t size) {
  std::string result(size, '\0');
  for (size_t done = 0; done < size;) {
    auto count
      = ::recv(socket_.get(), result.data() + done, size - done, MSG_DONTWAIT);
    if (count > 0)
      done += static_cast<size_t>(count);
    else if (count < 0 && errno == EAGAIN)
      await(POLLIN);
    else
      fail_with_exit_status();
  }
  return result;
}

void worker_channel::await(short events) {
  // Counting intervals excludes the time for which this process is suspended.
  constexpr std::chrono::milliseconds interval{100};
  pollfd watched{socket_.get(), events, 0};
  for (auto waited = interval; ::poll(&watched, 1, interval.count()) <= 0;
       waited += interval) {
    if (process_->wait({})) // its children may keep the socket open
      fail_with_exit_status();
    if (timeout_.count() > 0 && waited >= timeout_)
      fail_with_timeout();
  }
}

void worker_channel::fail_with_timeout() {
  process_.reset(); // the worker prints its stack on SIGTERM
  throw worker_lost_error(fmt::format(
    "the Python worker did not respond within {}; if the {} is only slow, "
    "increase {}",
    to_text(timeout_), role_name(role_),
    role_ == worker_role::task ? "task.timeout" : "protocol.python_timeout"));
}

void worker_channel::fail_with_exit_status() {
  throw worker_exit_error(fmt::format(
    "the Python worker ({}) {}", python_interpreter(),
    process_->wait(python_exit_grace).value_or("closed its connection")));
}

} // namespace caps
