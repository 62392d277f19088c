#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace caps {

/// The number of columns that console output fits.
inline constexpr size_t console_width = 80;

/// Returns the display width of UTF-8 text, counted in code points.
size_t columns_of(std::string_view text);

/// Breaks the long lines of a text for the console, preferably between phrases.
///
/// A continuation line is indented to the last column of a table row, and stays
/// a comment if the line starts with "#". Paths, commands and text in backticks
/// are never broken, so that they can be copied. A broken line ends in a space
/// (as in RFC 3676), by which `last_error_in` recognizes it. Returns the text
/// unchanged if the environment variable CAPS_NO_WRAP is set.
std::string wrapped(std::string_view text);

/// Returns the text after the last "error: " in another process's output, up to
/// the next note or warning. Joins the lines that `wrapped` has broken.
std::optional<std::string> last_error_in(std::string_view output);

} // namespace caps
