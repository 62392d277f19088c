#include "runtime/cluster/transport/remote_proxy.hpp"

#include "runtime/cluster/transport/message_trace.hpp"

#include <caf/mailbox_element.hpp>

#include <utility>

namespace caps {

remote_proxy::remote_proxy(caf::actor_config& config,
                           std::shared_ptr<connection_slot> place, node_id from,
                           node_id to)
  : actor_proxy(config), place_(std::move(place)), from_(from), to_(to) {}

void remote_proxy::enqueue(caf::mailbox_element_ptr x, caf::execution_unit*) {
  place_->send(from_, to_, with_trace(x->move_content_to_message()));
}

void remote_proxy::kill_proxy(caf::execution_unit* context, caf::error reason) {
  cleanup(std::move(reason), context);
}

} // namespace caps
