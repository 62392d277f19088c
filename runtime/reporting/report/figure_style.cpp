#include "runtime/reporting/report/figure_style.hpp"

#include "runtime/reporting/report/markup.hpp"

#include <fmt/format.h>

namespace caps {

namespace {

// Avoids CSS custom properties, which SVG rasterizers do not support.
constexpr std::string_view figure_stylesheet = R"(
.picture text{font:12px system-ui,"DejaVu Sans",Helvetica,Arial,sans-serif;fill:#24292f}
.picture .title{font-size:14px;font-weight:600}
.picture .small{font-size:10.5px}
.picture .quiet{fill:#57606a}
.picture .on{fill:#ffffff}
.picture .paper{fill:#ffffff}
.picture .frame{fill:none;stroke:#8c959f;stroke-width:1}
.picture .grid{fill:none;stroke:#d8dee4;stroke-width:1}
.picture .line{fill:none;stroke-width:1.8;stroke-linejoin:round;stroke-linecap:round}
.picture .thin{stroke-width:1.2;opacity:.7}
.picture .mean{stroke-width:2.6}
.picture .d1{stroke-dasharray:7 3}
.picture .d2{stroke-dasharray:2 3}
.picture .d3{stroke-dasharray:9 3 2 3}
.picture .d4{stroke-dasharray:4 2}
.picture .d5{stroke-dasharray:12 4}
.picture .d6{stroke-dasharray:1 4}
.picture .band{opacity:.16}
.picture .edge{fill:none;stroke:#8c959f}
.picture .arrow{fill:#8c959f}
.picture .node{stroke:#ffffff;stroke-width:2}
.picture .gone{fill-opacity:.25;stroke:#8c959f;stroke-dasharray:3 2}
.picture .halo{paint-order:stroke;stroke:#ffffff;stroke-width:3px;stroke-linejoin:round}
.picture .heat{fill:#0072b2}
.picture .cell{fill:none;stroke:#d8dee4;stroke-width:1}
.picture .s0{stroke:#0072b2}.picture .f0{fill:#0072b2}
.picture .s1{stroke:#d55e00}.picture .f1{fill:#d55e00}
.picture .s2{stroke:#009e73}.picture .f2{fill:#009e73}
.picture .s3{stroke:#b8578c}.picture .f3{fill:#b8578c}
.picture .s4{stroke:#c98500}.picture .f4{fill:#c98500}
.picture .s5{stroke:#3fa2d9}.picture .f5{fill:#3fa2d9}
.picture .s6{stroke:#6e4fa3}.picture .f6{fill:#6e4fa3}
.picture .sm{stroke:#24292f}.picture .fm{fill:#24292f}
.picture .mesh{stroke:#57606a;stroke-opacity:.45;stroke-width:.5;stroke-linejoin:round}
.picture .level{fill-rule:evenodd;stroke:#57606a;stroke-opacity:.6;stroke-width:.8}
.picture .edging{fill:none;stroke:#ffffff;stroke-width:4;stroke-opacity:.75;stroke-linejoin:round;stroke-linecap:round}
.picture .hollow{fill:#ffffff;stroke-width:1.8}
.picture .h0{fill:#f7fbfd}.picture .h1{fill:#e4f0f7}.picture .h2{fill:#d0e5f1}.picture .h3{fill:#bddaeb}.picture .h4{fill:#a9d0e5}
.picture .h5{fill:#96c5df}.picture .h6{fill:#82bad9}.picture .h7{fill:#6eafd3}.picture .h8{fill:#5ba4cd}.picture .h9{fill:#4799c8}
@media (prefers-color-scheme:dark){
.picture text{fill:#e6edf3}
.picture .quiet{fill:#9ba4ae}
.picture .on{fill:#0d1117}
.picture .paper{fill:#0d1117}
.picture .frame{stroke:#6e7681}
.picture .grid{stroke:#2b323b}
.picture .edge{stroke:#7d8590}
.picture .arrow{fill:#7d8590}
.picture .node{stroke:#0d1117}
.picture .halo{stroke:#0d1117}
.picture .heat{fill:#58b0ee}
.picture .cell{stroke:#2b323b}
.picture .s0{stroke:#58b0ee}.picture .f0{fill:#58b0ee}
.picture .s1{stroke:#ff8a4a}.picture .f1{fill:#ff8a4a}
.picture .s2{stroke:#35c79a}.picture .f2{fill:#35c79a}
.picture .s3{stroke:#ea96c4}.picture .f3{fill:#ea96c4}
.picture .s4{stroke:#f0b73f}.picture .f4{fill:#f0b73f}
.picture .s5{stroke:#9ad7fb}.picture .f5{fill:#9ad7fb}
.picture .s6{stroke:#b79bf0}.picture .f6{fill:#b79bf0}
.picture .sm{stroke:#e6edf3}.picture .fm{fill:#e6edf3}
.picture .mesh,.picture .level{stroke:#9ba4ae}
.picture .edging{stroke:#0d1117}
.picture .hollow{fill:#0d1117}
.picture .h0{fill:#111922}.picture .h1{fill:#162532}.picture .h2{fill:#1c3142}.picture .h3{fill:#223c52}.picture .h4{fill:#274862}
.picture .h5{fill:#2d5472}.picture .h6{fill:#326082}.picture .h7{fill:#386c92}.picture .h8{fill:#3d78a2}.picture .h9{fill:#4383b2}
}
)";

} // namespace

std::string_view figure_css() {
  return figure_stylesheet;
}

std::string svg_begin(double width, double height, const std::string& what,
                      figure_target use) {
  auto result = fmt::format(
    "<svg xmlns=\"http://www.w3.org/2000/svg\" class=\"picture\" "
    "viewBox=\"0 0 {0} {1}\" width=\"{0}\" height=\"{1}\" role=\"img\" "
    "aria-label=\"{2}\">\n",
    coordinate(width), coordinate(height), escaped(what));
  if (use == figure_target::file)
    result += fmt::format("<style>{}</style>\n<rect class=\"paper\" "
                          "width=\"100%\" height=\"100%\"/>\n",
                          figure_stylesheet);
  return result;
}

double text_width(std::string_view text) {
  return 6.6 * static_cast<double>(characters_in(text));
}

std::string svg_text(double x, double y, std::string_view text,
                     std::string_view anchor, std::string_view kind) {
  return fmt::format("<text x=\"{}\" y=\"{}\" text-anchor=\"{}\" "
                     "class=\"{}\">{}</text>\n",
                     coordinate(x), coordinate(y), anchor, kind, escaped(text));
}

} // namespace caps
