#pragma once

#include "actors/protocols/groups/servers/server_group.hpp"
#include "actors/protocols/presets/role_protocol.hpp"

namespace caps {

/// The worker of sync_sgd, async_sgd and ringmaster_asgd, which differ only in
/// their parameter servers. It pushes each gradient, and computes the next one
/// at the parameters in the servers' replies. `push` also counts the step, and
/// ends the loop when training is over.
class gradient_worker final : public role {
public:
  gradient_worker(node_context& node, const parameter_server_protocol& method)
    : role(node, method.name()),
      servers_(*this, method.group_options(), update_kind::gradient) {
    declare<&gradient_worker::compute, &gradient_worker::push>();
  }

  void start() override { servers_.pull(&gradient_worker::compute); }

  /// See `server_group::keep_servers_in_step`.
  void keep_servers_in_step() noexcept { servers_.keep_servers_in_step(); }

private:
  void compute() { gradient(&gradient_worker::push); }

  void push(const batch_totals& batches) {
    servers_.push(last_gradient(), batches, &gradient_worker::compute);
  }

  server_group servers_;
};

} // namespace caps
