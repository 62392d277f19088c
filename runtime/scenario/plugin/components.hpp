#pragma once

#include "actors/node/protocol.hpp"
#include "models/data/dataset.hpp"
#include "models/data/partition.hpp"
#include "models/nets/net.hpp"
#include "models/optim/optimizer.hpp"
#include "models/optim/schedule.hpp"
#include "runtime/scenario/plugin/message_registry.hpp"
#include "runtime/scenario/topology/graph.hpp"

#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace caps {

class source_files;
struct python_protocol_source;

/// A value in a scenario that refers to something on this machine.
struct resource {
  enum class kind {
    /// An absolute path of a file or directory to read.
    file,
    /// The path of a file that is executed, or an entry point.
    code,
    /// A string that is passed to code, which may use it as a path.
    argument,
  };

  kind type = kind::file;
  /// Such as "node[0].trace".
  std::string key;
  std::string name;
  /// The source location of the key.
  std::string location;
};

/// Checks every path and all code named in a scenario while it is parsed,
/// before they are used. A key's declaration (`option_visitor`) determines its
/// kind. Throws to refuse a resource. Returning false skips code without an
/// error; such a scenario can be inspected, but must not be planned or run.
using access_policy = std::function<bool(const resource&)>;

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
  /// Loads the class that `protocol.python` names and returns the given
  /// components extended with it.
  std::function<components(components, const python_protocol_source&)>
    load_python_protocol{};
  /// The Python files of the run that a scenario is from; null for a new one.
  std::shared_ptr<source_files> sources{};
};

} // namespace caps
