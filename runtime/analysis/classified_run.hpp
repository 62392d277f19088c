#pragma once

#include "models/confusion.hpp"
#include "runtime/analysis/figure_table.hpp"
#include "runtime/analysis/finished_run.hpp"
#include "runtime/analysis/last_models.hpp"
#include "runtime/run/plan.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

namespace caps {

/// How the test samples of a run were classified by one set of parameters.
struct classified_model {
  /// Nothing for the mean of all nodes' parameters.
  std::optional<node_id> node;
  /// "mean of all parameters", "node 3".
  std::string name;
  confusion_matrix counts;
  /// Empty if the dataset does not name its classes.
  std::vector<std::string> class_names{};
};

/// Whose predictions are counted.
struct classification_settings {
  /// Each node's besides those of the mean of all.
  bool nodes = true;
  size_t threads = 1;
};

/// Classifies the test samples on which the run was measured, in the chunks in
/// which it was: the same kernels count the same. The mean comes first; there
/// is none of a single model. Nothing for a regression, or where there are no
/// test samples.
std::vector<classified_model> classify(const run_plan& plan,
                                       const finished_run& run,
                                       const std::vector<last_model>& models,
                                       const classification_settings& how);

/// Precision, recall, F1 and samples of each class, then their means.
///
/// @param names of the classes; may be empty
figure_table classification_table(const confusion_matrix& counts,
                                  const std::vector<std::string>& names);

/// A row per model: accuracy, mean precision, recall and F1.
figure_table model_table(const std::vector<classified_model>& models);

/// A row per model, class and class that was predicted for it, as far as there
/// were any.
figure_table confusion_table(const std::vector<classified_model>& models);

} // namespace caps
