// What the scenario parser needs besides the text: the registries of selectable
// components, and the policy that guards the files and code that a scenario
// names.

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

/// A file or piece of code that a scenario names. The parser passes each to the
/// `access_policy` before it is used.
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

/// Protects this machine from an untrusted scenario. The parser calls the
/// policy for every path and piece of code, before using it. A key's
/// declaration (`option_visitor`) determines the kind of resource.
///
/// The policy returns true to allow the resource, and throws to refuse it. It
/// returns false to skip code without an error. Such a scenario can be
/// inspected, but must not be planned or run.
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
  /// Decides which files and further code a scenario may name. If it is empty,
  /// the parser uses `refuse_code` for a recorded scenario, and otherwise
  /// `trust_all`.
  access_policy policy{};
  /// Loads the class that `protocol.python` names and returns the given
  /// components extended with it.
  std::function<components(components, const python_protocol_source&)>
    load_python_protocol{};
  /// The Python files of the run that a scenario is from; null for a new one.
  std::shared_ptr<source_files> sources{};
};

} // namespace caps
