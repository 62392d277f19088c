// Splits a long byte string into payloads that fit into messages. Also sends
// and reassembles run snapshots in such chunks, between the head and a node
// process.

#include "messages/payload_chunks.hpp"

#include <caf/actor.hpp>
#include <caf/send.hpp>

#include <algorithm>
#include <memory>
#include <utility>

namespace caps {

namespace {

/// Payload storage backed by a slice of a shared string.
class string_slice_storage final : public borrowed_storage {
public:
  string_slice_storage(std::shared_ptr<const std::string> whole,
                       std::string_view part)
    : borrowed_storage(std::as_bytes(std::span{part})),
      whole_(std::move(whole)) {}

private:
  std::shared_ptr<const std::string> whole_;
};

} // namespace

std::vector<tensor_payload> to_payload_chunks(std::string bytes,
                                              size_t chunk_bytes) {
  auto whole = std::make_shared<const std::string>(std::move(bytes));
  std::vector<tensor_payload> result;
  for (size_t at = 0; at < whole->size(); at += chunk_bytes) {
    auto part = std::string_view{*whole}.substr(at, chunk_bytes);
    result.emplace_back(element_type::uint8,
                        std::vector{static_cast<int64_t>(part.size())},
                        std::make_shared<string_slice_storage>(whole, part));
  }
  return result;
}

std::vector<std::string_view>
bytes_in(const std::vector<tensor_payload>& pieces) {
  std::vector<std::string_view> result;
  for (const auto& piece : pieces)
    if (!piece.empty())
      result.emplace_back(
        reinterpret_cast<const char*>(piece.storage()->host_data()),
        piece.size_bytes());
  return result;
}

void send_snapshot(const caf::actor& to, uint32_t process, std::string bytes) {
  // Small chunks keep the transport's buffers small.
  constexpr size_t chunk_bytes_max = size_t{1} << 20;
  auto chunks = to_payload_chunks(
    std::move(bytes), std::min(chunk_bytes_max, payload_bytes_max()));
  for (const auto& chunk : chunks)
    caf::anon_send(to,
                   snapshot_chunk{process, chunk, &chunk == &chunks.back()});
}

void append_chunk(std::string& received, const snapshot_chunk& chunk) {
  if (chunk.bytes.empty())
    return;
  auto size = received.size();
  received.resize(size + chunk.bytes.size_bytes());
  chunk.bytes.storage()->copy_to(reinterpret_cast<std::byte*>(&received[size]));
}

} // namespace caps
