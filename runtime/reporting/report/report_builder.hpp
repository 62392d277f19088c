#pragma once

#include "runtime/os/setup_phase.hpp"
#include "runtime/recording/replay/recorded_plan.hpp"
#include "runtime/reporting/report/run_report.hpp"
#include "runtime/scenario/plugin/components.hpp"

#include <cstdint>
#include <filesystem>
#include <optional>

namespace caps {

/// The models for which a report computes classification metrics.
enum class classified : uint8_t {
  /// The averaged model and each node's model.
  all,
  mean,
  none,
};

/// With more nodes, only the averaged model is evaluated by default.
inline constexpr int64_t classified_nodes_max = 16;

struct report_settings {
  /// `nullopt` chooses by `classified_nodes_max`.
  std::optional<classified> classify;
  size_t threads = 1;
  /// Receives progress; may be null.
  setup_phase* setup = nullptr;
};

/// Builds the charts and tables of a report from a run directory or a
/// recording. Sections that need an unavailable dataset, topology or plugin are
/// omitted with a remark.
/// @throws data_error if `source` is not a run or is corrupt
run_report make_report(const std::filesystem::path& source,
                       const components& known, const report_settings& how);

/// Builds the report for a run directory whose plan is already loaded.
run_report make_report(const std::filesystem::path& folder,
                       const run_plan& plan, const report_settings& how);

} // namespace caps
