// The components of a node that its actor, `node_stepper`, `node_membership`
// and `node_snapshotter` share.

#include "actors/node/node_parts.hpp"

#include <utility>

namespace caps {

node_parts::node_parts(caf::scheduled_actor& self,
                       std::shared_ptr<const node_environment> shared,
                       node_config own)
  : environment(std::move(shared)),
    config(complete(std::move(own), *environment)),
    disclosures(environment->disclosures.of_node(config.duties.has_data)),
    training(environment, config),
    // If [privacy] withholds the node's events, they are not recorded.
    events(disclosures.allows(disclosure::trace) ? environment->events
                                                 : nullptr,
           config.id, config.role, environment->options.device()),
    status(config.id, disclosures, training, events), device(config.compute),
    messenger(self, *environment, config, training, events, status, device),
    reporter(*environment, config, disclosures, training, events, status,
             messenger, protocol) {
  training.on_failed_fetch
    = [this](const std::exception& problem) { status.fail_late(problem); };
  if (environment->privacy != nullptr)
    privacy = std::make_unique<privacy_budget>(environment->privacy,
                                               environment->seed, id());
}

} // namespace caps
