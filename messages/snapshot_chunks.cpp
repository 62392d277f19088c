#include "messages/snapshot_chunks.hpp"

#include "messages/payload_chunks.hpp"

#include <caf/actor.hpp>
#include <caf/send.hpp>

#include <algorithm>
#include <utility>

namespace caps {

void send_snapshot(const caf::actor& to, uint32_t process, std::string bytes) {
  // Small chunks keep the transport's buffers small.
  constexpr size_t chunk_bytes_max = size_t{1} << 20;
  auto chunks = to_payload_chunks(
    std::move(bytes), std::min(chunk_bytes_max, payload_bytes_max()));
  for (const auto& x : chunks)
    caf::anon_send(to, snapshot_chunk{process, x, &x == &chunks.back()});
}

void append_chunk(std::string& received, const snapshot_chunk& x) {
  if (x.bytes.empty())
    return;
  auto size = received.size();
  received.resize(size + x.bytes.size_bytes());
  x.bytes.storage()->copy_to(reinterpret_cast<std::byte*>(&received[size]));
}

} // namespace caps
