// Fuzzes the frame and handshake message parsers with arbitrary bytes in chunks
// of varying size.

#include "messages/actors.hpp"
#include "messages/base/errors.hpp"
#include "runtime/cluster/transport/handshake_message.hpp"
#include "runtime/cluster/transport/wire_link.hpp"
#include "tests/fuzz/fuzzer.hpp"
#include "tests/messages/support.hpp"

#include <algorithm>
#include <cstring>

#include <sys/eventfd.h>
#include <unistd.h>

namespace {

/// A stream that reads the fuzzer input and discards writes.
class input_stream final : public caps::byte_stream {
public:
  input_stream(std::string_view input, size_t piece)
    : handle_(::eventfd(1, EFD_NONBLOCK)), input_(input), piece_(piece) {}

  ~input_stream() override { ::close(handle_); }

  input_stream(const input_stream&) = delete;
  input_stream& operator=(const input_stream&) = delete;

  int handle() const noexcept override { return handle_; }

  std::optional<size_t> write(std::span<const iovec> parts) override {
    size_t result = 0;
    for (const auto& x : parts)
      result += x.iov_len;
    return result;
  }

  std::optional<size_t> read(std::span<const iovec> parts) override {
    if (input_.empty())
      return std::nullopt;
    auto count = std::min({parts[0].iov_len, piece_, input_.size()});
    std::memcpy(parts[0].iov_base, input_.data(), count);
    input_.remove_prefix(count);
    return count;
  }

private:
  int handle_;
  std::string_view input_;
  size_t piece_;
};

constexpr size_t payload_bytes = size_t{1} << 16;

void read_frames(std::unique_ptr<input_stream> stream) {
  // Deliberately leaked: its threads are shared by all inputs.
  static auto& here = *new caps::test::system_fixture;
  caps::payload_bytes_max(payload_bytes);
  boost::asio::io_context io{1};
  bool over = false;
  caps::wire_events events;
  events.arrived = [&](caps::node_id, caps::node_id, const caf::message& x) {
    caps::test::require(!over, "no message arrives after close");
    caps::test::require(!x.empty(), "a message is not empty");
    return std::string{};
  };
  events.broken = [&](const std::string& reason) {
    caps::test::require(!over, "no error is reported after close");
    caps::test::require(reason.find('\n') == reason.npos,
                        "the error is a single line");
  };
  events.closed = [&] { over = true; };
  caps::wire_limits limits{payload_bytes, {}, 4 * payload_bytes};
  limits.nodes = 4;
  limits.message_bytes = 64 * payload_bytes;
  auto link = std::make_shared<caps::wire_link>(io, std::move(stream),
                                                here.system, limits, events);
  link->start();
  io.run();
  caps::test::require(over, "the link closes");
  link->stop();
}

void read_handshake_messages(std::unique_ptr<input_stream> stream) {
  std::string received;
  try {
    while (auto x = caps::receive_handshake_message(*stream, received,
                                                    payload_bytes)) {
      caps::test::require(x->is_object(),
                          "a handshake message is a JSON object");
      received.clear();
    }
  } catch (const caps::error&) {}
}

} // namespace

void caps::test::fuzz(std::string_view input) {
  auto is_handshake = choose(input, 2) == 1;
  constexpr size_t pieces[] = {1, 3, 20, 4096};
  auto piece = pieces[choose(input, std::size(pieces))];
  auto stream = std::make_unique<input_stream>(input, piece);
  if (is_handshake)
    read_handshake_messages(std::move(stream));
  else
    read_frames(std::move(stream));
}
