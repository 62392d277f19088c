#pragma once

#include "actors/compute/device_timeline.hpp"
#include "actors/node/membership/view_tracker.hpp"
#include "actors/node/messaging/node_messenger.hpp"
#include "actors/node/messaging/stall_tracker.hpp"
#include "actors/node/model/training_state.hpp"
#include "actors/node/node_config.hpp"
#include "actors/node/node_status.hpp"
#include "actors/node/privacy_budget.hpp"
#include "actors/node/reports/event_tracer.hpp"
#include "actors/node/reports/node_reporter.hpp"
#include "actors/node/running_protocol.hpp"
#include "actors/node/step/batch_metrics.hpp"
#include "messages/call_site.hpp"

#include <caf/fwd.hpp>

#include <memory>
#include <optional>

namespace caps {

/// The components of a node that its actor, `node_stepper`, `node_membership`
/// and `node_snapshotter` share. The order of the members matters: each may
/// hold references only to members declared before it.
struct node_parts {
  /// @param self the node's actor, which owns this object
  node_parts(caf::scheduled_actor& self,
             std::shared_ptr<const node_environment> shared, node_config own);

  node_parts(const node_parts&) = delete;
  node_parts& operator=(const node_parts&) = delete;

  node_id id() const noexcept { return config.id; }
  int64_t step() const noexcept { return training.step(); }

  /// Returns the Byzantine fault in effect, if any; call during an event.
  std::optional<byzantine_attack> attack() const {
    return config.attack_at(messenger.now());
  }

  /// Describes a call of the protocol's `function` outside of an event.
  call_site site(std::string_view function = {}) const {
    return {.node = id(),
            .step = step() + 1,
            .plugin = environment->protocol->plugin_file_name,
            .function = function};
  }

  std::shared_ptr<const node_environment> environment;
  node_config config;
  /// Decides which information may leave the node in reports and recordings.
  release_policy disclosures;
  training_state training;
  event_tracer events;
  node_status status;
  /// The simulated time for which optimizer steps and compression keep it busy.
  device_timeline device;
  node_messenger messenger;
  running_protocol protocol;
  node_reporter reporter;
  /// The current and pending membership views, the lists of live nodes.
  view_tracker views;
  stall_tracker stalls;
  batch_metrics batches;
  /// Null without differential privacy.
  std::unique_ptr<privacy_budget> privacy;
};

} // namespace caps
