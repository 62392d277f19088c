#pragma once

#include <filesystem>
#include <string>

namespace caps {

/// Concatenates the deterministic outputs in a run directory (weights and CSV
/// files, without wall-clock times) for comparison.
std::string fingerprint(const std::filesystem::path& folder);

} // namespace caps
