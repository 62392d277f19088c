#pragma once

#include <string>

namespace caps {

/// Sanitizes untrusted text for terminal output by replacing ASCII and Unicode
/// (C1) control characters with question marks. A recording may come from
/// someone else, and its strings could otherwise inject escape sequences.
std::string printable(std::string text);

/// Like `printable`, but preserves newlines.
std::string printable_lines(std::string text);

} // namespace caps
