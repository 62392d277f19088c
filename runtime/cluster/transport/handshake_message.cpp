// The request and the reply that open a connection are each a 32-bit length
// followed by a JSON object. The streams do not block, so both ends call these
// functions repeatedly, with a buffer that keeps the progress.

#include "runtime/cluster/transport/handshake_message.hpp"

#include "messages/base/errors.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>

namespace caps {

std::string encode_handshake_message(const nlohmann::json& message) {
  auto text
    = message.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  auto length = static_cast<uint32_t>(text.size());
  return text.insert(0, reinterpret_cast<const char*>(&length), sizeof length);
}

bool send_handshake_message(byte_stream& stream, std::string& rest) {
  while (!rest.empty() || stream.unsent()) {
    iovec part{rest.data(), rest.size()};
    auto count = stream.write({&part, 1});
    if (count.value_or(0) == 0)
      return !count || (rest.empty() && !stream.unsent());
    rest.erase(0, *count);
  }
  return true;
}

std::optional<nlohmann::json> receive_handshake_message(byte_stream& stream,
                                                        std::string& received,
                                                        size_t bytes_max) {
  // `length` is 0 until the prefix is complete, so the same loop reads first
  // the prefix and then the body.
  uint32_t length = 0;
  for (;;) {
    if (received.size() >= sizeof length)
      std::memcpy(&length, received.data(), sizeof length);
    if (length > bytes_max)
      throw error(fmt::format("announced {} bytes, at most {} are accepted",
                              length, bytes_max));
    char bytes[4096];
    iovec part{
      bytes, std::min(sizeof bytes, sizeof length + length - received.size())};
    if (part.iov_len == 0)
      break;
    auto count = stream.read({&part, 1});
    if (!count)
      throw error("closed the connection");
    if (*count == 0)
      return std::nullopt;
    received.append(bytes, *count);
  }
  auto result
    = nlohmann::json::parse(received.substr(sizeof length), nullptr, false);
  if (!result.is_object())
    throw error("malformed handshake message: expected a JSON object");
  return result;
}

} // namespace caps
