// Compares all that decides the rounding of a recording with this process: the
// device, the program, its kernels and the PyTorch of its executors. The
// boundary is {after, software}: the last event that was computed under other
// rounding than the metadata describe.

#include "runtime/recording/format/rounding.hpp"

#include "messages/base/printable.hpp"
#include "models/nets/numerics_revision.hpp"
#include "runtime/bridge/transport/forked_executor.hpp"
#include "runtime/os/cpu_kernels.hpp"
#include "runtime/os/recording_version.hpp"
#include "runtime/os/version.hpp"
#include "runtime/recording/format/recorded_gpu.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

namespace caps {

namespace {

/// Names what has computed `file`, if it differs from this process.
std::optional<std::string> other_software(recording_file& file) {
  if (auto version = file.meta("version"); version != version_text())
    return printable(version.value_or("an unknown version"));
  if (file.meta("numerics") != numerics_revision
      || file.meta("schema") != std::to_string(recording_version))
    return "another revision of this program";
  if (auto kernels = file.meta("arithmetic");
      kernels && parse_cpu_kernels(*kernels) != current_cpu_kernels())
    return "the CPU kernels " + parse_cpu_kernels(*kernels).text();
  auto own = executor_pytorch_version();
  if (auto pytorch = file.meta(recorded_pytorch_key);
      pytorch && !own.empty() && pytorch != own)
    return "PyTorch " + printable(*pytorch);
  return std::nullopt;
}

struct rounding_boundary {
  int64_t after = 0;
  std::string software;

  NLOHMANN_DEFINE_TYPE_INTRUSIVE(rounding_boundary, after, software)
};

/// Returns the boundary at event 0 if the recording has none.
rounding_boundary boundary_of(recording_file& file) try {
  auto text = file.meta(rounding_boundary_key);
  return text ? nlohmann::json::parse(*text).get<rounding_boundary>()
              : rounding_boundary{};
} catch (const nlohmann::json::exception&) {
  return {};
}

} // namespace

std::optional<std::string> describe_other_rounding(recording_file& file,
                                                   int64_t event) {
  if (auto reason = describe_gpu_obstacle(file))
    return reason;
  if (auto software = other_software(file))
    return fmt::format(
      "the run was computed with {}, which may round differently", *software);
  if (auto boundary = boundary_of(file); event < boundary.after)
    return fmt::format("up to event {}, the run was computed with {}, which "
                       "may round differently",
                       boundary.after, printable(boundary.software));
  return std::nullopt;
}

std::optional<std::string> continued_boundary(recording_file& original,
                                              int64_t event) {
  auto result = boundary_of(original);
  result.after = std::min(result.after, event);
  if (auto software = other_software(original))
    result = {event, *software};
  else if (continued_gpu(original) != original.meta(recorded_gpu_key))
    result = {event, hardware_of(original)};
  if (result.after <= 0)
    return std::nullopt;
  return nlohmann::json(result).dump(-1, ' ', false,
                                     nlohmann::json::error_handler_t::replace);
}

} // namespace caps
