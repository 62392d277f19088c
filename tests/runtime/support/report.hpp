#pragma once

#include "tests/runtime/support/program.hpp"

#include <nlohmann/json.hpp>

#include <string>
#include <vector>

namespace caps::test {

/// Three peers, a few hundred images, two epochs.
extern const std::string reported_scenario;

/// Returns the output of `caps_runtime report ARGUMENTS --json --force`. Fails
/// the test on an error or warning.
nlohmann::json report(const cli_sandbox& sandbox,
                      std::vector<std::string> arguments);

/// A run's summary.json.
nlohmann::json summary_of(const cli_sandbox& sandbox,
                          const std::string& folder = "out");

} // namespace caps::test
