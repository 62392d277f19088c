// Finds a Python interpreter, and runs the commands that the Python package
// implements, such as reports, figures and studies (see
// caps_runtime/_commands.py). A command runs on `python_interpreter()`. If that
// is a plain `python3` without the needed libraries, it runs on the interpreter
// for which ./bootstrap installed them. Commands find the runtime through
// `CAPS_RUNTIME`, and import nothing from the current directory.

#pragma once

#include "messages/base/errors.hpp"
#include "runtime/os/subprocess.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// No interpreter can run a command. The message says what to install.
class missing_python_error : public input_error {
public:
  using input_error::input_error;
};

/// Returns the interpreter for the user's code: `CAPS_PYTHON`, or else that of
/// an active virtual environment, or else that of the build's conda
/// environment, or else "python3".
std::string python_interpreter();

/// Replaces this process by a command of the Python package.
/// @throws missing_python_error
[[noreturn]] void
exec_python_command(const std::string& command,
                    const std::vector<std::string>& arguments);

/// Runs a command of the Python package with `input` on its standard input, and
/// returns its standard output. Its warnings go to standard error.
/// @throws missing_python_error
/// @throws error with the command's message and exit code if it fails
std::string run_python_command(const std::string& command,
                               const std::vector<std::string>& arguments,
                               std::string_view input = {});

/// A command of the Python package that keeps running, and answers each line on
/// its descriptor 3 with one line. The privacy accountant uses it, so that its
/// many queries need only one start of Python.
class python_service {
public:
  /// @throws missing_python_error
  explicit python_service(std::string command);

  /// Blocks until the reply is complete. Neither line includes its newline.
  /// @throws error if the command has ended
  std::string ask(const std::string& request);

private:
  std::string command_;
  unix_socket_pair sockets_;
  subprocess process_;
};

} // namespace caps
