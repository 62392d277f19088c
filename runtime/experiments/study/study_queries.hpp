// Answers the queries of a Python study about its scenarios and runs.

#pragma once

#include "messages/base/errors.hpp"
#include "runtime/os/common_options.hpp"
#include "runtime/scenario/plugin/components.hpp"

namespace caps {

/// The options of the helper process through which a study, which runs in
/// Python, reads scenarios and results.
struct study_query_options : common_options {
  /// Descriptor of the `json_channel`.
  int channel = -1;
};

/// Answers a study's queries until the channel is closed. A study has hundreds
/// of scenarios and runs, too many to start the program once for each.
///
/// A query has a `kind`, which selects the answer. The first four also take a
/// `scenario` file and its `settings` (key=value).
/// - "scenario": `toml` as a run would save it, the progress `unit`, and the
///   keys `epochs`, `steps`, `rounds`, `duration_ns`, `interval_ns` and
///   `evaluation_every_steps`.
/// - "length": `length` in that unit and `steps_per_epoch`, which is null if it
///   is unknown; the training `samples`, the `spare_samples` among them that
///   can be held out, and `has_validation`. Loads the data.
/// - "objective": `name`, `minimize`, `scale` and `digits` of the query's
///   `metric`, or of the primary metric if that is null. Loads the data and the
///   model only if the scenario names no metric either.
/// - "evaluation": the names of its `metrics`, `has_validation` and `has_task`;
///   null if only training can tell. Loads the data and the model.
/// - "metrics": `metrics_json` of the run in `folder`, without its recording.
/// - "stored": the scenario of the run in `folder` as a run would save it
/// today.
///   It may name only the code that the query's `toml` names.
/// - "version": the `version_text`.
///
/// If a query fails, the answer has `error` and `exit_code`.
exit_code answer_study_queries(const study_query_options& options,
                               const components& registry);

} // namespace caps
