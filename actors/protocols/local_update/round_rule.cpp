#include "actors/protocols/local_update/round_rule.hpp"

#include "models/optim/update.hpp"

namespace caps {

void take_local_step(node_context& node, const round_schedule& schedule,
                     round_rule& rule) {
  if (node.step() % schedule.local_steps == 0)
    rule.begin_round(node);
  update(node.optimizer(), node.parameters().weights(),
         node.parameters().gradient().read());
}

} // namespace caps
