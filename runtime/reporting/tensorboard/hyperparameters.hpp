// Describes a run's settings for the HParams table of TensorBoard.

#pragma once

#include "actors/observation/metric_columns.hpp"
#include "runtime/reporting/tensorboard/event_file.hpp"

#include <map>
#include <span>
#include <string>
#include <variant>

namespace caps {

/// A value in TensorBoard's HParams table.
using hyperparameter = std::variant<bool, double, std::string>;

/// Keyed by scenario key, such as "optimizer.lr".
using hyperparameters = std::map<std::string, hyperparameter>;

/// Extracts the hyperparameters from a resolved scenario. Omits the name,
/// plugins, data path, and evaluation, recording and report settings. Durations
/// become seconds, with " (s)" appended to the key. [[node]], [[edge]] and
/// [[fault]] become entry counts.
/// @throws input_error naming `origin` for invalid TOML
hyperparameters hyperparameters_of(const std::string& scenario,
                                   const std::string& origin);

/// The subdirectory with the metrics that are aggregated over all nodes.
inline constexpr auto mean_folder = "mean";

/// Returns a tag such as "accuracy/test", which names a column's chart and its
/// result in the table. Empty if the column is not drawn.
std::string tag_of_column(const metric_column& column);

/// Returns the HParams experiment summary, which defines the table columns: all
/// hyperparameters of `sessions` and the result metrics in `mean_folder`.
/// @param created Unix time
plugin_value experiment_value(std::span<const hyperparameters> sessions,
                              const metric_names& test_metrics, double created);

/// Returns the HParams summary that starts or ends a session, one table row.
plugin_value session_start_value(const hyperparameters& settings,
                                 double started);
plugin_value session_end_value(bool success, double ended);

} // namespace caps
