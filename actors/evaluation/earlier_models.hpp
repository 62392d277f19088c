#pragma once

#include "actors/node/node_config.hpp"
#include "messages/types.hpp"

#include <caf/fwd.hpp>

#include <map>

namespace caps {

class state_visitor;

/// Lets a cut by time join the pieces of a model as they were after one step.
///
/// The stages of a synchronous pipeline complete a step one after another, and
/// so do several parameter servers. At a given time, some of them are therefore
/// one step ahead. Before its report, each sends its model of the step before,
/// which waits here until the reports of the others have arrived.
class earlier_models {
public:
  void add(const evaluation_report& model);

  /// Takes the `reports` back to the last step that all of them have completed,
  /// and returns true. If a node is too far ahead for that, it changes nothing.
  /// @param reports by node; `stamp.version` is the step of a report's model
  bool rewind(std::map<node_id, evaluation_report>& reports) const;

  void visit_state(state_visitor& visitor, caf::actor_system& system);

private:
  /// The latest ones, by node and step.
  std::map<node_id, std::map<int64_t, evaluation_report>> models_;
};

} // namespace caps
