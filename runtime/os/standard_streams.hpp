#pragma once

#include <fmt/format.h>

#include <string_view>
#include <utility>

// Console output for all commands. Long lines are broken (see line_wrap.hpp),
// so print whole lines. A closed or full stream does not abort a run.

namespace caps {

/// Opens /dev/null on any closed standard stream. Otherwise output files would
/// get descriptors 0 to 2 and receive console output. Call first in `main`.
void ensure_standard_streams();

/// Makes writing to a closed pipe an error instead of a fatal signal, so that a
/// run survives the reader of its output. Each command that needs this calls
/// it; the program's entry point does not.
void ignore_sigpipe();

/// Writes to standard output. Errors are deferred to `flush_standard_output`,
/// so that they do not abort a long operation.
void print_text(std::string_view text);

/// Like `print_text`, but never breaks a line. For JSON, TOML and commands.
void print_verbatim(std::string_view text);

/// Like `print_text`, with formatting.
template <class... Args>
void print(fmt::format_string<Args...> format, Args&&... args) {
  print_text(fmt::format(format, std::forward<Args>(args)...));
}

/// Flushes standard output. A command that prints must call this itself before
/// it returns, or its write errors go unreported.
/// @throws error if this or an earlier write failed
void flush_standard_output();

/// Writes to standard error in one piece, so that the lines of threads and
/// processes do not mix. Unlike `fmt::print`, it ignores write errors.
void print_diagnostic_text(std::string_view text);

/// Like `print_diagnostic_text`, with formatting.
template <class... Args>
void print_diagnostic(fmt::format_string<Args...> format, Args&&... args) {
  print_diagnostic_text(fmt::format(format, std::forward<Args>(args)...));
}

} // namespace caps
