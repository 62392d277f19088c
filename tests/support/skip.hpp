#pragma once

#include "tests/support/catch.hpp"

#include <cstdlib>
#include <fstream>
#include <string>

/// Reports that the rest of the current case cannot run on this system. ctest
/// lists such cases after its summary.
inline void report_skip(const std::string& reason) {
  WARN("skipped: " + reason);
  if (const auto* list = std::getenv("CAPS_SKIPPED_TESTS"))
    std::ofstream{list, std::ios::app}
      << Catch::getResultCapture().getCurrentTestName() + ": " + reason + "\n";
}
