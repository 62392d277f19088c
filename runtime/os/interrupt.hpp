// Lets long operations stop when the user interrupts the command.

#pragma once

#include <atomic>

namespace caps {

/// Installs handlers for SIGINT, SIGTERM and SIGHUP and returns the flag that
/// they set. A later SIGINT exits immediately. If the argument is true and
/// standard error is a terminal, the first signal prints a notice, because
/// shutdown may take as long as one evaluation.
const std::atomic<bool>& watch_interrupts(bool print_notice = true);

/// @param interrupted the flag to check; may be null
/// @throws error with `exit_code::interrupted` if the flag is set
void throw_if_interrupted(const std::atomic<bool>* interrupted);

} // namespace caps
