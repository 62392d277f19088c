// What comes over a link.

#include "runtime/wire/wire_link.hpp"

#include "messages/error_code.hpp"
#include "models/errors.hpp"
#include "runtime/wire/passed_file.hpp"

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

/// The text of a message without its payloads is no longer than the largest
/// payload and this.
constexpr size_t text_bytes_more = size_t{1} << 20;

/// What a link may read before the others of its thread have a turn.
constexpr size_t turn_bytes = size_t{8} << 20;

/// Between two questions for the time at the other end.
constexpr auto question_interval = std::chrono::seconds{1};

/// Whether a message, or one within it, is of types of CAF's own, such as the
/// one that ends an actor. None of a run is: each begins with "@<>+" and the
/// name of its type, and names of CAF's begin with "@".
bool names_type_of_caf(std::string_view text) {
  constexpr std::string_view begin = "@<>";
  constexpr size_t name_max = 256;
  auto is_of_name = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0
           || std::string_view{"_+@<>:,. "}.find(c) != std::string_view::npos;
  };
  for (auto i = text.find(begin); i != text.npos; i = text.find(begin, i + 1)) {
    auto names = text.substr(i, name_max);
    names = {names.begin(), std::ranges::find_if_not(names, is_of_name)};
    if (names.size() == name_max || names.find("+@") != names.npos)
      return true;
  }
  return false;
}

/// Whether a message may hold so many others, each within the next, that no
/// stack is large enough to read it: every one names its type.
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

void wire_link::read_greeting() {
  socket_->async_wait(
    descriptor::wait_read, [self = shared_from_this()](const auto& problem) {
      if (problem)
        return;
      auto memory = receive_file(self->stream_->handle());
      if (!memory) { // it ended before it began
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
  read_head();
  if (events_.opened)
    events_.opened();
}

void wire_link::want(void* data, size_t bytes, step next) {
  wanted_.assign(1, {data, bytes});
  wanted_from_ = 0;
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
    while (wanted_from_ < wanted_.size()) {
      auto& part = wanted_[wanted_from_];
      if (part.iov_len == 0) {
        ++wanted_from_;
        continue;
      }
      if (turn >= turn_bytes) {
        asio::post(socket_->get_executor(),
                   [self = shared_from_this()] { self->read(); });
        return;
      }
      auto count = stream_->read(std::span{wanted_}.subspan(wanted_from_));
      if (!count) {
        close();
        return;
      }
      if (*count == 0) {
        wait_to_read();
        return;
      }
      turn += *count;
      heard_at_ = wire_time();
      for (auto rest = *count; rest > 0;) {
        auto& x = wanted_[wanted_from_];
        auto taken = std::min(rest, x.iov_len);
        x.iov_base = static_cast<char*>(x.iov_base) + taken;
        x.iov_len -= taken;
        rest -= taken;
        if (x.iov_len == 0)
          ++wanted_from_;
      }
    }
    if (!(this->*next_)())
      return;
  }
}

bool wire_link::read_head() {
  want(&head_, sizeof head_, &wire_link::take_head);
  return true;
}

bool wire_link::take_head() {
  if (head_.magic == wire_probe::sign && head_.payloads == 0
      && head_.message_bytes == 0) {
    want(&probe_, sizeof probe_, &wire_link::take_probe);
    return true;
  }
  if (head_.magic != wire_head::sign || head_.payloads > wire_payloads_max
      || head_.message_bytes > limits_.payload_bytes + text_bytes_more)
    return fail("something that is no message");
  text_.resize(head_.message_bytes + head_.payloads * sizeof(wire_entry));
  want(text_.data(), text_.size(), &wire_link::take_text);
  return true;
}

bool wire_link::take_text() {
  payloads_.clear();
  wanted_.clear();
  wanted_from_ = 0;
  next_ = &wire_link::take_payloads;
  auto next = text_.data() + head_.message_bytes;
  for (uint32_t i = 0; i < head_.payloads; ++i, next += sizeof(wire_entry)) {
    wire_entry x;
    std::memcpy(&x, next, sizeof x);
    if (x.bytes > limits_.payload_bytes)
      return fail(fmt::format("a payload of {} bytes, at most {} are expected",
                              x.bytes, limits_.payload_bytes));
    if (x.slot == wire_entry::no_slot) {
      if (!take_loose(x))
        return false;
      continue;
    }
    std::shared_ptr<const payload_storage> storage;
    try {
      if (reader_ != nullptr)
        storage = reader_->read(x.slot, x.bytes, x.on_device != 0);
    } catch (const std::exception& e) { // of a device
      return fail(e.what());
    }
    if (storage == nullptr)
      return fail(
        fmt::format("a payload in slot {}, which there is not", x.slot));
    payloads_.push_back({std::move(storage), x.bytes});
  }
  return true;
}

bool wire_link::take_loose(const wire_entry& x) {
  payload_place place{head_.from, payloads_.size()};
  if (x.reuse == payload_reuse::kept) {
    auto i = kept_.find(place);
    if (i == kept_.end() || i->second.bytes != x.bytes)
      return fail("a payload that is said to have come before, and has not");
    payloads_.push_back(i->second);
    return true;
  }
  auto keeps = x.reuse == payload_reuse::keep && limits_.has_node(head_.from);
  if (!keeps && x.reuse != payload_reuse::none)
    return fail("a payload that cannot be kept");
  auto memory = pool_->take(x.bytes);
  wanted_.push_back({memory.data, x.bytes});
  payloads_.push_back({std::move(memory.storage), x.bytes});
  if (keeps)
    kept_[place] = payloads_.back();
  return true;
}

bool wire_link::take_payloads() {
  std::string_view text{text_.data(), head_.message_bytes};
  if (nests_too_deep(text))
    return fail("a message in a message in a message");
  if (names_type_of_caf(text))
    return fail("a message that is none of a run");
  caf::message content;
  {
    payloads_apart apart{payloads_};
    caf::binary_deserializer source{system_, text_.data(), head_.message_bytes};
    if (auto problem = source(content))
      return fail("a message that cannot be read: "
                  + describe(system_, problem));
    if (source.remaining() > 0 || content.empty())
      return fail("a message that cannot be read: it is another one in part");
  }
  payloads_.clear();
  note_arrival();
  auto problem = events_.arrived(head_.from, head_.to, std::move(content));
  return problem.empty() ? read_head() : fail(problem);
}

std::chrono::nanoseconds wire_link::silent_for() const {
  return std::chrono::nanoseconds{wire_time() - heard_at_};
}

void wire_link::note_arrival() {
  auto offset = stream_->local() ? std::optional<int64_t>{0} : clock_.offset();
  if (offset)
    meter_->receive(head_.from, head_.to,
                    wire_time() + *offset - head_.sent_at);
}

bool wire_link::take_probe() {
  if (probe_.asked_at == 0)
    send_probe({head_.sent_at}, wire_time());
  else if (probe_.asked_at == asked_at_)
    clock_.take(asked_at_, head_.sent_at, wire_time());
  return read_head();
}

void wire_link::ask_for_time() {
  {
    std::lock_guard lock{mutex_};
    if (closed_)
      return;
  }
  asked_at_ = wire_time();
  send_probe({}, asked_at_);
  next_question_.emplace(socket_->get_executor(), question_interval);
  next_question_->async_wait([self = shared_from_this()](const auto& problem) {
    if (!problem)
      self->ask_for_time();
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
  if (next_question_)
    next_question_->cancel();
  if (events_.closed)
    events_.closed();
}

} // namespace caps
