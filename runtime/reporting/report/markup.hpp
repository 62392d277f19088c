#pragma once

#include <string>
#include <string_view>

namespace caps {

/// Escapes text for XML and HTML content and attributes. Replaces control
/// characters and invalid UTF-8 with U+FFFD.
std::string escaped(std::string_view text);

/// Truncates text to `length` characters, ending in "…" if it was longer.
std::string shortened(const std::string& text, size_t length);

/// Counts the code points in UTF-8 text.
size_t characters_in(std::string_view text);

/// Formats an SVG coordinate with at most two decimal places.
std::string coordinate(double x);

} // namespace caps
