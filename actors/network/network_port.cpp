#include "actors/network/network_port.hpp"

#include "messages/out_of_band_payloads.hpp"

#include <caf/binary_serializer.hpp>
#include <caf/message.hpp>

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

} // namespace

bool network_port::carries(node_id to) const {
  if (!injector_)
    return false;
  const auto& network = **topology_;
  return !network.is_ideal() && network.host_of(own_) != network.host_of(to);
}

size_t network_port::repeated_bytes(caf::actor_system& system, node_id to,
                                    const caf::message& content) {
  auto host = (*topology_)->host_of(to);
  if (!(*topology_)->is_shared(host))
    return 0;
  size_t result = 0;
  for (const auto& x : payloads_of(system, content))
    if (!sent_.emplace(host, x.storage).second)
      result += x.bytes;
  return result;
}

} // namespace caps
