#pragma once

#include "models/training/evaluation.hpp"
#include "runtime/engine/planning/plan.hpp"
#include "runtime/recording/format/node_states.hpp"
#include "runtime/recording/replay/recorded_plan.hpp"
#include "runtime/scenario/plugin/components.hpp"

#include <nlohmann/json.hpp>

#include <map>
#include <memory>
#include <string>

namespace caps {

/// Runs a node's model on test samples for the viewer, producing class
/// probabilities and first-layer feature maps.
class predictions {
public:
  explicit predictions(const components& registry) : registry_(registry) {}

  /// Evaluates the first test samples on which the node is scored. See
  /// ui/src/api.ts for the fields.
  /// @param buffers may be null
  /// @throws input_error if the node holds only a slice of the model, or has
  ///   no test samples
  nlohmann::ordered_json of(recording_file& file, const node_state& weights,
                            const node_state* buffers);

private:
  /// A recording's model and test samples.
  struct subject {
    std::shared_ptr<const task> model;
    scoring_samples test;
    at::ScalarType dtype;
    std::shared_ptr<const preprocessing> transform;
  };

  const subject& subject_of(recording_file& file);

  const components& registry_;
  /// Cache by recording path.
  std::map<std::string, subject> subjects_;
};

} // namespace caps
