// The receiving side of `wire_link`.

#include "runtime/cluster/transport/wire_link.hpp"

#include "messages/error_code.hpp"
#include "models/base/errors.hpp"
#include "runtime/cluster/transport/fd_passing.hpp"

#include <boost/asio/post.hpp>

#include <caf/binary_deserializer.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <cstring>
#include <string_view>
#include <utility>

#include <sys/socket.h>

namespace caps {

namespace {

namespace asio = boost::asio;

using descriptor = asio::posix::stream_descriptor;

/// A message body may exceed the size of the largest payload by this much.
constexpr size_t body_overhead_max = size_t{1} << 20;

/// Bytes that a link may read before yielding to other links on its thread.
constexpr size_t read_quantum_bytes = size_t{8} << 20;

/// Interval between clock probes.
constexpr auto clock_probe_interval = std::chrono::seconds{1};

/// Whether the serialized message, or a nested one, has a built-in CAF type
/// such as `exit_msg`. Valid messages never do. A message starts with "@<>+"
/// and its type name, and CAF's type names start with "@".
bool contains_caf_internal_type(std::string_view text) {
  constexpr std::string_view begin = "@<>";
  constexpr size_t name_max = 256;
  auto is_name_character = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0
           || std::string_view{"_+@<>:,. "}.find(c) != std::string_view::npos;
  };
  for (auto i = text.find(begin); i != text.npos; i = text.find(begin, i + 1)) {
    auto names = text.substr(i, name_max);
    names = {names.begin(), std::ranges::find_if_not(names, is_name_character)};
    if (names.size() == name_max || names.find("+@") != names.npos)
      return true;
  }
  return false;
}

/// Whether nesting could overflow the stack during deserialization. Counts the
/// type names of envelopes.
bool nests_too_deep(std::string_view text) {
  constexpr int nested_max = 8;
  int count = 0;
  for (std::string_view name : {"@message", "sent_in_view", "traced_message",
                                "exchange_request", "exchange_reply"})
    for (auto i = text.find(name); i != text.npos && count <= nested_max;
         i = text.find(name, i + name.size()))
      ++count;
  return count > nested_max;
}

} // namespace

void wire_link::read_handshake() {
  socket_->async_wait(
    descriptor::wait_read, [self = shared_from_this()](const auto& problem) {
      if (problem)
        return;
      auto memory = receive_fd(self->stream_->handle());
      if (!memory) { // the peer exited before the handshake
        self->close();
        return;
      }
      try {
        self->reader_ = std::make_shared<slot_reader>(
          memory->file, self->limits_.slots, self->limits_.devices);
      } catch (const error& e) {
        self->fail(e.what());
        return;
      }
      self->open();
      self->read();
    });
}

void wire_link::open() {
  read_frame_header();
  if (events_.opened)
    events_.opened();
}

void wire_link::expect_bytes(void* data, size_t bytes, step next) {
  wanted_.assign(1, {data, bytes});
  next_buffer_ = 0;
  next_ = next;
}

void wire_link::wait_to_read() {
  socket_->async_wait(descriptor::wait_read,
                      [self = shared_from_this()](const auto& problem) {
                        if (!problem)
                          self->read();
                      });
}

void wire_link::read() {
  size_t turn = 0;
  for (;;) {
    while (next_buffer_ < wanted_.size()) {
      auto& part = wanted_[next_buffer_];
      if (part.iov_len == 0) {
        ++next_buffer_;
        continue;
      }
      if (turn >= read_quantum_bytes) {
        asio::post(socket_->get_executor(),
                   [self = shared_from_this()] { self->read(); });
        return;
      }
      auto count = stream_->read(std::span{wanted_}.subspan(next_buffer_));
      if (!count) {
        close();
        return;
      }
      if (*count == 0) {
        wait_to_read();
        return;
      }
      turn += *count;
      last_received_at_ = wire_time();
      for (auto rest = *count; rest > 0;) {
        auto& x = wanted_[next_buffer_];
        auto taken = std::min(rest, x.iov_len);
        x.iov_base = static_cast<char*>(x.iov_base) + taken;
        x.iov_len -= taken;
        rest -= taken;
        if (x.iov_len == 0)
          ++next_buffer_;
      }
    }
    if (!(this->*next_)())
      return;
  }
}

bool wire_link::read_frame_header() {
  expect_bytes(&head_, sizeof head_, &wire_link::on_header);
  return true;
}

bool wire_link::on_header() {
  if (head_.magic == wire_probe::magic_number && head_.payloads == 0
      && head_.message_bytes == 0) {
    expect_bytes(&probe_, sizeof probe_, &wire_link::on_probe);
    return true;
  }
  if (head_.magic != wire_header::magic_number
      || head_.payloads > wire_payloads_max
      || head_.message_bytes > limits_.payload_bytes + body_overhead_max)
    return fail("an invalid frame header");
  text_.resize(head_.message_bytes + head_.payloads * sizeof(wire_entry));
  expect_bytes(text_.data(), text_.size(), &wire_link::on_body);
  return true;
}

bool wire_link::on_body() {
  payloads_.clear();
  wanted_.clear();
  next_buffer_ = 0;
  next_ = &wire_link::on_payloads;
  auto next = text_.data() + head_.message_bytes;
  for (uint32_t i = 0; i < head_.payloads; ++i, next += sizeof(wire_entry)) {
    wire_entry x;
    std::memcpy(&x, next, sizeof x);
    if (x.bytes > limits_.payload_bytes)
      return fail(fmt::format("a payload of {} bytes, but the limit is {}",
                              x.bytes, limits_.payload_bytes));
    if (x.slot == wire_entry::no_slot) {
      if (!expect_inline_payload(x))
        return false;
      continue;
    }
    std::shared_ptr<const payload_storage> storage;
    try {
      if (reader_ != nullptr)
        storage = reader_->read(x.slot, x.bytes, x.on_device != 0);
    } catch (const std::exception& e) { // a device error
      return fail(e.what());
    }
    if (storage == nullptr)
      return fail(
        fmt::format("a payload in invalid shared-memory slot {}", x.slot));
    payloads_.push_back({std::move(storage), x.bytes});
  }
  return true;
}

bool wire_link::expect_inline_payload(const wire_entry& x) {
  dedup_key place{head_.from, payloads_.size()};
  if (x.reuse == payload_reuse::kept) {
    auto i = kept_.find(place);
    if (i == kept_.end() || i->second.bytes != x.bytes)
      return fail("a reference to a payload that is not cached");
    payloads_.push_back(i->second);
    return true;
  }
  auto keeps = x.reuse == payload_reuse::keep && limits_.has_node(head_.from);
  if (!keeps && x.reuse != payload_reuse::none)
    return fail("a payload with an invalid cache mode");
  auto memory = pool_->take(x.bytes);
  wanted_.push_back({memory.data, x.bytes});
  payloads_.push_back({std::move(memory.storage), x.bytes});
  if (keeps)
    kept_[place] = payloads_.back();
  return true;
}

bool wire_link::on_payloads() {
  std::string_view text{text_.data(), head_.message_bytes};
  if (nests_too_deep(text))
    return fail("a message that is nested too deeply");
  if (contains_caf_internal_type(text))
    return fail("a message with a forbidden CAF type");
  caf::message content;
  {
    out_of_band_payloads apart{payloads_};
    caf::binary_deserializer source{system_, text_.data(), head_.message_bytes};
    if (auto problem = source(content))
      return fail("a malformed message: " + describe(system_, problem));
    if (source.remaining() > 0 || content.empty())
      return fail("a malformed message: empty or followed by trailing bytes");
  }
  payloads_.clear();
  record_latency();
  auto problem = events_.arrived(head_.from, head_.to, std::move(content));
  return problem.empty() ? read_frame_header() : fail(problem);
}

std::chrono::nanoseconds wire_link::silent_for() const {
  return std::chrono::nanoseconds{wire_time() - last_received_at_};
}

void wire_link::record_latency() {
  auto offset = stream_->local() ? std::optional<int64_t>{0} : clock_.offset();
  if (offset)
    meter_->receive(head_.from, head_.to,
                    wire_time() + *offset - head_.sent_at);
}

bool wire_link::on_probe() {
  if (probe_.asked_at == 0)
    send_probe({head_.sent_at}, wire_time());
  else if (probe_.asked_at == probe_sent_at_)
    clock_.take(probe_sent_at_, head_.sent_at, wire_time());
  return read_frame_header();
}

void wire_link::probe_peer_clock() {
  {
    std::lock_guard lock{mutex_};
    if (closed_)
      return;
  }
  probe_sent_at_ = wire_time();
  send_probe({}, probe_sent_at_);
  probe_timer_.emplace(socket_->get_executor(), clock_probe_interval);
  probe_timer_->async_wait([self = shared_from_this()](const auto& problem) {
    if (!problem)
      self->probe_peer_clock();
  });
}

bool wire_link::fail(const std::string& why) {
  events_.broken("received " + why);
  close();
  return false;
}

void wire_link::close() {
  {
    std::lock_guard lock{mutex_};
    give_up();
  }
  ::shutdown(stream_->handle(), SHUT_RDWR);
  payloads_.clear();
  kept_.clear();
  if (probe_timer_)
    probe_timer_->cancel();
  if (events_.closed)
    events_.closed();
}

} // namespace caps
