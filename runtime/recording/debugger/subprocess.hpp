#pragma once

#include <string>

namespace caps {

/// Runs an external program with `input` on its standard input and returns its
/// standard output.
/// @param command a shell command line; must not contain user input
/// @param package the Debian package to suggest if the program is missing
/// @throws input_error if the program is not installed
/// @throws error if it fails; its own diagnostics go to standard error
std::string run_subprocess(const std::string& command,
                           const std::string& package,
                           const std::string& input);

} // namespace caps
