#include "runtime/experiments/calibration/calibrated_plan.hpp"

#include "runtime/experiments/calibration/calibration.hpp"
#include "runtime/scenario/writer.hpp"

#include <utility>

namespace caps {

run_plan make_calibrated_plan(run_plan original, recording_file& file,
                              const std::filesystem::path& times,
                              const components& known,
                              const plugin_consent& may_load,
                              setup_phase* setup) {
  auto calibrated
    = calibrate_scenario(std::move(original.content), measure_run(file),
                         calibration_detail::nodes, times);
  auto loaded = load_recorded(to_toml(calibrated), "the calibrated scenario",
                              known, may_load);
  auto result = make_plan(std::move(loaded), setup);
  result.warnings = std::move(original.warnings);
  return result;
}

} // namespace caps
