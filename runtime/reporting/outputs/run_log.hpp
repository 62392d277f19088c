// Writes a run's progress, warnings and outcome to log.txt.

#pragma once

#include "runtime/reporting/outputs/observers.hpp"

#include <spdlog/logger.h>

#include <filesystem>
#include <memory>
#include <string>

namespace caps {

/// Opens log.txt for appending.
/// @throws error if the file cannot be written
std::shared_ptr<spdlog::logger> open_log(const std::filesystem::path& file,
                                         const std::string& level);

/// Adds an observer to `all` that writes a run's progress, warnings and outcome
/// to `log`. `unit` is what the positions of its evaluations count.
void add_run_log(observers& all, const std::shared_ptr<spdlog::logger>& log,
                 progress_unit unit);

} // namespace caps
