#pragma once

#include "messages/fwd.hpp"
#include "runtime/cluster/transport/connection_slot.hpp"

#include <caf/actor_proxy.hpp>

#include <memory>

namespace caps {

/// A local proxy for an actor in another process. Forwards any registered
/// message over the link to that process, if it is connected. Sends
/// synchronously on the sender's thread, so that an actor's messages to several
/// actors of one process arrive in order, as they do locally.
class remote_proxy : public caf::actor_proxy {
public:
  remote_proxy(caf::actor_config& config,
               std::shared_ptr<connection_slot> place, node_id from,
               node_id to);

  void enqueue(caf::mailbox_element_ptr x, caf::execution_unit*) override;
  void kill_proxy(caf::execution_unit* context, caf::error reason) override;

private:
  std::shared_ptr<connection_slot> place_;
  node_id from_;
  node_id to_;
};

} // namespace caps
