// Reads the GPU and the nondeterministic operators of a recording, and compares
// that GPU with the one of this process.

#include "runtime/recording/format/recorded_gpu.hpp"

#include "messages/base/printable.hpp"
#include "runtime/bridge/transport/gpu_reports.hpp"
#include "runtime/recording/format/query.hpp"

#include <fmt/format.h>

namespace caps {

namespace {

constexpr auto hardware_without_gpu = "the CPU";

std::string own_hardware() {
  auto gpu = gpu_in_use();
  return gpu.empty() ? hardware_without_gpu : gpu;
}

} // namespace

std::string hardware_of(recording_file& file) {
  return printable(file.meta(recorded_gpu_key).value_or(hardware_without_gpu));
}

std::optional<std::string> continued_gpu(recording_file& original) {
  auto earlier = hardware_of(original), own = own_hardware();
  if (earlier.ends_with(own))
    return original.meta(recorded_gpu_key);
  return fmt::format("{}, then {}", earlier, own);
}

std::optional<std::string> describe_nondeterminism(recording_file& file) {
  query rows{file, "SELECT DISTINCT text FROM note WHERE node = -1 AND text "
                   "LIKE ? ORDER BY text"};
  rows.bind(fmt::format("{}%", nondeterminism_note));
  std::string names;
  while (rows.next())
    names += (names.empty() ? "" : ", ")
             + printable(rows.text(0).substr(nondeterminism_note.size()));
  if (names.empty())
    return std::nullopt;
  return fmt::format(
    "the run has used {}, for which PyTorch has no deterministic kernel",
    names);
}

std::optional<std::string> describe_gpu_obstacle(recording_file& file) {
  if (auto text = describe_nondeterminism(file))
    return text;
  auto recorded = hardware_of(file), own = own_hardware();
  if (recorded == own)
    return std::nullopt;
  return fmt::format(
    "the run was recorded on {}, but this process computes on {}, which may "
    "round differently",
    recorded, own);
}

} // namespace caps
