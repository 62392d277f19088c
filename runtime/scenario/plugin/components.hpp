#pragma once

#include "actors/node/protocol.hpp"
#include "models/data/dataset.hpp"
#include "models/data/partition.hpp"
#include "models/nets/net.hpp"
#include "models/optim/optimizer.hpp"
#include "models/optim/schedule.hpp"
#include "runtime/scenario/access_policy.hpp"
#include "runtime/scenario/plugin/message_registry.hpp"
#include "runtime/scenario/topology/graph.hpp"

#include <memory>
#include <string>
#include <vector>

namespace caps {

/// Registries of all components that a scenario can select, built-in or from
/// plugins.
struct components {
  std::shared_ptr<registry<topology_factory>> topologies;
  std::shared_ptr<registry<exchange_schedule_factory>> exchange_schedules;
  std::shared_ptr<registry<dataset_factory>> datasets;
  std::shared_ptr<registry<partition_factory>> partitions;
  std::shared_ptr<registry<net_factory>> models;
  std::shared_ptr<registry<optimizer_factory>> optimizers;
  std::shared_ptr<registry<schedule_factory>> schedules;
  std::shared_ptr<registry<protocol_factory>> protocols;
  message_registry messages;
  /// Absolute paths of the loaded plugins, in load order.
  std::vector<std::string> plugins;
  /// Decides which files and further code a scenario may name. If empty, a
  /// recorded scenario may name no code, and any other anything.
  access_policy policy{};
};

/// Returns registries with only the built-in components.
components built_in_components();

} // namespace caps
