#include "messages/snapshot_chunks.hpp"

#include "messages/payload_chunks.hpp"

#include <caf/actor.hpp>
#include <caf/send.hpp>

namespace caps {

void send_snapshot(const caf::actor& to, uint32_t process,
                   std::string_view bytes) {
  while (!bytes.empty()) {
    auto next = bytes.substr(0, payload_bytes_max());
    bytes.remove_prefix(next.size());
    caf::anon_send(to, snapshot_chunk{process,
                                      to_payload_chunks(std::string{next})[0],
                                      bytes.empty()});
  }
}

void append_chunk(std::string& received, const snapshot_chunk& x) {
  if (x.bytes.empty())
    return;
  auto size = received.size();
  received.resize(size + x.bytes.size_bytes());
  x.bytes.storage()->copy_to(reinterpret_cast<std::byte*>(&received[size]));
}

} // namespace caps
