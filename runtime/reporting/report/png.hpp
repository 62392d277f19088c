#pragma once

#include <string>

namespace caps {

/// Rasterizes an SVG figure to PNG at 2x scale, for high-DPI screens.
/// @throws input_error if `rsvg-convert` is not installed
std::string png_of(const std::string& svg);

} // namespace caps
