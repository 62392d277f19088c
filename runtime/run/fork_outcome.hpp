#pragma once

#include <string>

namespace caps {

/// The result that `caps_runtime fork` reports to the debugger that started it.
/// The fork writes it to a memory file that both processes have open, so the
/// debugger can read it even if the fork is killed.
struct fork_outcome {
  /// Whether the output directory holds a new run, which may have failed.
  bool has_run = false;
  /// Whether the settings cannot change during a run, but a fork at the start
  /// of the recording would accept them. The debugger then offers that fork.
  bool needs_start = false;
  /// An error that the fork has not printed; may be empty.
  std::string failure{};

  /// Replaces the outcome in the file with this descriptor.
  /// @throws error if it cannot be written
  void write_to(int file) const;

  /// Returns the default values if the file holds no outcome.
  static fork_outcome read_from(int file);
};

} // namespace caps
