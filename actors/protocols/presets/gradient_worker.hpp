#pragma once

#include "actors/protocols/groups/servers/server_group.hpp"

#include <string_view>

namespace caps {

/// A worker that pushes each gradient, and computes the next one at the
/// parameters in the servers' replies.
class gradient_worker final : public role {
public:
  gradient_worker(node_context& node, std::string_view protocol_name,
                  const parameter_server_options& options)
    : role(node, protocol_name),
      servers_(*this, options, update_kind::gradient) {
    on("compute", [this] { gradient("push"); });
    on("push", [this](const event& computed) {
      servers_.push(last_gradient(), computed.batches, "compute");
    });
  }

  void start() override { servers_.pull("compute"); }

private:
  server_group servers_;
};

} // namespace caps
