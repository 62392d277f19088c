#pragma once

#include <filesystem>
#include <string>

namespace caps {

/// The field of `outline_file` that names the directory in which a run's own
/// directory was when the run began. A run without input files has none.
inline constexpr auto run_location_key = "location";

/// Returns the value of that field for the run directory `run`.
std::filesystem::path location_of_run(const std::filesystem::path& run);

/// Finds the input files of a stored run, whose project may have been moved or
/// copied since. A file is expected at the same place relative to the run, and
/// otherwise where it was. The run's digests tell whether it is still the same.
class input_locator {
public:
  /// @param run an untrusted run directory
  explicit input_locator(const std::filesystem::path& run);

  /// Returns today's path of a stored absolute path; the same if none is found.
  std::string locate(const std::string& stored) const;

  /// Applies `locate` to the paths and entry points in a text in TOML.
  std::string locate_all(const std::string& text) const;

private:
  std::filesystem::path search(const std::filesystem::path& stored) const;

  std::filesystem::path run_;
  /// The location of the run when it began; empty if it has not recorded that.
  std::filesystem::path origin_;
};

} // namespace caps
