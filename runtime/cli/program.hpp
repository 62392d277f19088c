#pragma once

namespace caps {

/// Prepares the process, executes the command line, and exits. It is not in
/// main.cpp, because a unit of its own would compile the parser a second time.
[[noreturn]] void run_program(int argc, char** argv);

} // namespace caps
