// Reads and executes the commands of the replay debugger, interactively or from
// a script.

#pragma once

#include "runtime/recording/debugger/session.hpp"

#include <cstdio>
#include <iosfwd>
#include <string>
#include <vector>

namespace caps {

/// The output format of the replay debugger: text or JSON Lines.
enum class replay_output_format : uint8_t { text, json };

/// Executes debugger commands in order and prints their results. Rethrows the
/// first error, after printing it if the format is JSON.
void run_lines(session& debugger, const std::vector<std::string>& lines,
               replay_output_format format, std::FILE* out);

/// Like the overload above, but reads the commands from a stream.
void run_lines(session& debugger, std::istream& in, replay_output_format format,
               std::FILE* out);

/// Runs the interactive debugger prompt until `quit` or Ctrl-D. Errors are
/// printed and do not end the session. Ctrl-C cancels the current line or the
/// running command.
void run_prompt(session& debugger, replay_output_format format);

} // namespace caps
