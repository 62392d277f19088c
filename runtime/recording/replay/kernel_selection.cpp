#include "runtime/recording/replay/kernel_selection.hpp"

#include "models/base/errors.hpp"
#include "models/nets/numerics_revision.hpp"
#include "runtime/os/cpu_kernels.hpp"

#include <fmt/format.h>

namespace caps {

void select_kernels_for(const scenario& x) {
  // `make_plan` reports the error if this fails.
  if (x.cpu_kernels == "portable")
    select_cpu_kernels(portable_cpu_kernels());
}

std::optional<std::string> select_kernels_for(recording_file& file) {
  auto recorded = file.meta("arithmetic");
  if (!recorded)
    return std::nullopt;
  auto wanted = parse_cpu_kernels(*recorded);
  if (!select_cpu_kernels(wanted))
    return fmt::format(
      "{}: recorded with CPU kernels {}, but this machine uses "
      "{}; results may differ in the last bits",
      file.path().string(), wanted.text(), current_cpu_kernels().text());
  if (file.meta("numerics") != numerics_revision)
    return fmt::format(
      "{}: recorded by a program whose built-in models differ in rounding or "
      "dropout masks; if the replay diverges, use that program",
      file.path().string());
  return std::nullopt;
}

void select_kernels_for_run(const std::filesystem::path& run) {
  auto recording = std::filesystem::is_directory(run) ? run / "run.caps" : run;
  if (!std::filesystem::exists(recording))
    return;
  try {
    recording_file file{recording};
    select_kernels_for(file);
  } catch (const data_error&) {
    // Reported later, when the caller opens the recording.
  }
}

} // namespace caps
