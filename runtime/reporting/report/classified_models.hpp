// Computes the confusion matrices for a run's report.

#pragma once

#include "models/training/confusion.hpp"
#include "runtime/engine/planning/plan.hpp"
#include "runtime/reporting/report/final_models.hpp"
#include "runtime/reporting/report/finished_run.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

namespace caps {

/// The confusion matrix of one model on a run's test set.
struct classified_model {
  /// `nullopt` for the averaged model, or for all personal models together.
  std::optional<node_id> node;
  /// "mean of all parameters", "node 3".
  std::string name;
  confusion_matrix counts;
  /// Empty if the dataset does not name its classes.
  std::vector<std::string> class_names{};
};

/// Computes confusion matrices on the run's test samples. Uses the run's
/// evaluation batches, so that the same kernels reproduce its accuracy. With
/// several models, the averaged model comes first, or the sum of the counts if
/// they are personal. Empty for regression or without test samples.
/// @param each_node evaluate each node's model in addition to the averaged one
std::vector<classified_model> classify(const run_plan& plan,
                                       const finished_run& run,
                                       const std::vector<final_model>& models,
                                       bool each_node, size_t threads);

} // namespace caps
