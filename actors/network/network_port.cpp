// A node's access to the simulated network. It decides whether a message
// crosses that network, and finds the bytes that need not cross it again: like
// the real transport, it carries a tensor only once if one event sends it to
// several nodes of a host.

#include "actors/network/network_port.hpp"

#include "messages/out_of_band_payloads.hpp"

#include <caf/binary_serializer.hpp>
#include <caf/message.hpp>

#include <algorithm>
#include <vector>

namespace caps {

namespace {

/// Returns no payloads for a message whose type is not registered.
std::vector<payload_segment> payloads_of(caf::actor_system& system,
                                         caf::message content) {
  std::vector<payload_segment> result;
  out_of_band_payloads guard{result};
  caf::binary_serializer::container_type header;
  caf::binary_serializer sink{system, header};
  static_cast<void>(sink(content));
  return result;
}

/// Compares contents, because a restored snapshot has no shared tensors.
bool is_same_payload(const payload_segment& segment,
                     const payload_segment& other) {
  if (segment.bytes != other.bytes || segment.bytes == 0)
    return false;
  const auto* a = segment.storage->host_data();
  const auto* b = other.storage->host_data();
  return segment.storage == other.storage
         || (a != nullptr && b != nullptr
             && std::equal(a, a + segment.bytes, b));
}

} // namespace

bool network_port::carries(node_id to) const {
  if (!injector_)
    return false;
  const auto& network = **topology_;
  return !network.is_ideal() && network.host_of(own_) != network.host_of(to);
}

size_t network_port::repeated_bytes(
  caf::actor_system& system, node_id to, const caf::message& content,
  const std::map<const payload_storage*, double>& factors) {
  auto host = (*topology_)->host_of(to);
  if (!(*topology_)->is_shared(host))
    return 0;
  size_t result = 0;
  size_t index = 0;
  for (const auto& segment : payloads_of(system, content)) {
    if (!is_same_payload(segment,
                         std::exchange(sent_[{host, index++}], segment)))
      continue;
    auto factor = factors.find(segment.storage.get());
    result += factor == factors.end()
                ? segment.bytes
                : static_cast<size_t>(static_cast<double>(segment.bytes)
                                      * factor->second);
  }
  return result;
}

} // namespace caps
