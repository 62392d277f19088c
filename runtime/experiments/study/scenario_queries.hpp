#pragma once

#include "messages/base/errors.hpp"
#include "runtime/os/common_options.hpp"
#include "runtime/scenario/plugin/components.hpp"

#include <filesystem>

namespace caps {

struct scenario_query_options : common_options {
  /// The base scenario of the study.
  std::filesystem::path scenario;
  /// Descriptor of the `study_channel`.
  int channel = -1;
};

/// Answers a study's queries about variants of its base scenario, until the
/// channel is closed. A study has hundreds, too many for one `check` each.
///
/// A query has `settings` (key=value) and a `kind`, which selects the answer:
/// - "scenario": `toml` as a run would save it, the progress `unit`, and the
///   keys `epochs`, `steps`, `rounds` and `evaluation_every_steps`.
/// - "length": `length` in that unit and `steps_per_epoch`. Loads the data.
/// - "objective": `name`, `minimize`, `scale` and `digits` of the query's
///   `metric`, or of the primary metric if that is null. Loads the data and the
///   model only if the scenario names no metric either.
///
/// If a query fails, the answer has `error` and `exit_code`.
exit_code answer_scenario_queries(const scenario_query_options& options,
                                  const components& registry);

} // namespace caps
