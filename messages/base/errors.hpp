// The project's exception types.

#pragma once

#include <exception>
#include <stdexcept>
#include <string>

namespace caps {

/// Process exit codes.
enum class exit_code : int {
  /// The command completed.
  success = 0,
  /// An internal or system error, such as a full disk or no memory.
  failure = 1,
  /// Invalid scenario or command line.
  bad_input = 2,
  /// Data is missing, truncated or corrupt.
  bad_data = 3,
  /// A loss or a parameter became NaN or infinite.
  diverged = 4,
  /// A node or process was lost, or a wait timed out.
  lost = 5,
  /// The user interrupted the run (128 + SIGINT, as shells expect).
  interrupted = 130,
};

/// Base class of the project's exceptions below the actor layer. The message is
/// one line that states what failed, where, and what was expected.
class error : public std::runtime_error {
public:
  explicit error(const std::string& message,
                 exit_code code = exit_code::failure)
    : std::runtime_error(message), code_(code) {}

  /// The process exit code for this error.
  exit_code code() const noexcept { return code_; }

private:
  exit_code code_;
};

/// A user-supplied value is out of range, has the wrong type, or conflicts with
/// another.
class input_error : public error {
public:
  explicit input_error(const std::string& message)
    : error(message, exit_code::bad_input) {}
};

/// A data file is missing, truncated or corrupt.
class data_error : public error {
public:
  explicit data_error(const std::string& message)
    : error(message, exit_code::bad_data) {}
};

/// Training produced a number that is NaN or infinite.
class diverged_error : public error {
public:
  explicit diverged_error(const std::string& message)
    : error(message, exit_code::diverged) {}
};

/// Returns an exception's message without LibTorch's stack trace.
std::string message_of(const std::exception& e);

} // namespace caps
