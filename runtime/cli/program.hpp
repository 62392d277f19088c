#pragma once

namespace caps {

/// The body of `main`: prepares the process, executes the command line, and
/// exits with the command's code.
///
/// This code is not in main.cpp, because that file is a separate translation
/// unit and would have to compile CLI11's headers a second time.
[[noreturn]] void run_program(int argc, char** argv);

} // namespace caps
