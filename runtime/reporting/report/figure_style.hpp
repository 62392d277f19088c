#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace caps {

/// Number of line colors: the colorblind-safe Okabe-Ito palette without yellow,
/// lightened in dark mode.
inline constexpr size_t palette_size = 7;

/// Whether a figure is embedded in a page that provides its CSS, or is a
/// standalone file.
enum class figure_target : uint8_t { page, file };

/// Number of steps in the sequential color scale, starting near the background
/// color. The CSS classes are "h0", "h1", ...
inline constexpr size_t shade_count = 10;

/// Returns the CSS for embedded figures, in light and dark mode.
std::string_view figure_css();

/// Opens a scalable SVG element of the given size in pixels. A standalone file
/// also gets the CSS and a background.
/// @param what accessible description (aria-label)
std::string svg_begin(double width, double height, const std::string& what,
                      figure_target use);

inline constexpr std::string_view svg_end = "</svg>\n";

/// Estimates the rendered width of text in pixels.
double text_width(std::string_view text);

/// Returns an SVG text element.
/// @param anchor "start", "middle" or "end"
/// @param kind CSS class
std::string svg_text(double x, double y, std::string_view text,
                     std::string_view anchor = "middle",
                     std::string_view kind = "label");

} // namespace caps
