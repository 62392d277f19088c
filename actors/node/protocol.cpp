// The default estimate of a node's memory use under a protocol, for `check` and
// for refusing runs that cannot fit. All sizes are in multiples of the
// parameter vector's size.

#include "actors/node/protocol.hpp"

namespace caps {

memory_cost protocol_factory::memory(const node_setting& node) const {
  auto sent = cost(node);
  auto message = sent.messages > 0 ? sent.vectors / sent.messages : 0;
  auto senders = static_cast<double>(node.in_neighbors.size());
  // In memory: the parameters, the gradient and one sent message. A snapshot
  // has both the last and the pending gradient, and two messages per sender.
  return {.resident = 2 + message, .stored = 3 + 2 * message * senders};
}

} // namespace caps
