#include "runtime/reporting/report/png.hpp"

#include "runtime/os/subprocess.hpp"

namespace caps {

std::string png_of(const std::string& svg) {
  return run_subprocess({"rsvg-convert", "--format", "png", "--zoom", "2"},
                        "librsvg2-bin", svg);
}

} // namespace caps
