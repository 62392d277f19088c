#pragma once

#include "actors/evaluation/earlier_models.hpp"
#include "actors/node/node_config.hpp"
#include "messages/types.hpp"

#include <map>
#include <optional>
#include <vector>

namespace caps {

/// Joins reports that hold only part of a model, so that it can be saved. A
/// server reports only its slice of the parameters. A worker may report only
/// its private tensors, which it never shares, and then needs the servers'
/// parameters.
class model_assembler {
public:
  /// Returns the whole models that `report` completes.
  std::vector<evaluation_report> add(const evaluation_report& report,
                                     const training_config& training);

private:
  /// The parts that wait for other parts, by node.
  std::map<node_id, evaluation_report> slices_;
  std::map<node_id, evaluation_report> private_parts_;
  std::optional<evaluation_report> server_model_;
  earlier_models earlier_slices_;
};

} // namespace caps
