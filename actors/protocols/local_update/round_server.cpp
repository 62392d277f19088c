#include "actors/protocols/local_update/round_server.hpp"

#include "models/optim/outer_optimizer.hpp"

#include <algorithm>

namespace caps {

round_server::round_server(node_context& context,
                           const parameter_server_options& options,
                           int64_t steps, std::unique_ptr<optimizer> outer)
  : sync_server(context, options, 0), steps_(steps), outer_(std::move(outer)) {}

bool round_server::visit_state(state_visitor& visitor) {
  sync_server::visit_state(visitor);
  visitor.enter("outer");
  visit_state_except_lr(visitor, *outer_);
  visitor.leave();
  return true;
}

int64_t round_server::steps_per_update() {
  return std::min(steps_, context().steps_total() - context().step());
}

} // namespace caps
