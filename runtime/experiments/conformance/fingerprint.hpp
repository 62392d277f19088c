#pragma once

#include <filesystem>
#include <string>

namespace caps {

/// Concatenates the deterministic outputs in a run directory: weights and CSV
/// files, without wall-clock times. The conformance suite compares fingerprints
/// to check that two runs gave identical results.
std::string fingerprint(const std::filesystem::path& folder);

} // namespace caps
