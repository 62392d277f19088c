#pragma once

#include "runtime/reporting/tensorboard/tensorboard_observer.hpp"
#include "runtime/run/reported_run.hpp"

#include <filesystem>

// The outputs that `run_and_report` writes only if [report] asks for them.

namespace spdlog {
class logger;
} // namespace spdlog

namespace caps {

/// Writes the HTML report of a finished run, which needs Python. Errors are
/// logged and do not fail the run.
void write_report(const run_plan& plan, const run_settings& settings,
                  const report_options& options, spdlog::logger& log);

/// Adds the staleness data from a finished run's recording to its TensorBoard
/// event files. Errors are logged and do not fail the run.
void add_staleness(tensorboard_observer& to, const std::filesystem::path& out,
                   spdlog::logger& log);

} // namespace caps
