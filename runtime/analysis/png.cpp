#include "runtime/analysis/png.hpp"

#include "runtime/replay/outside_program.hpp"

namespace caps {

std::string png_of(const std::string& svg) {
  return run_subprocess("rsvg-convert --format png --zoom 2", "librsvg2-bin", svg);
}

} // namespace caps
