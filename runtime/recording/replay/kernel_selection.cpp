// Selects the CPU kernels that a scenario or recording names, because kernels
// affect numerical results. `select_cpu_kernels` may re-execute the whole
// program, so commands call these functions before any output. For a recording,
// the result is a warning if the run may not repeat bit for bit.

#include "runtime/recording/replay/kernel_selection.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/printable.hpp"
#include "models/nets/numerics_revision.hpp"
#include "runtime/os/cpu_kernels.hpp"
#include "runtime/os/version.hpp"
#include "runtime/recording/format/recorded_gpu.hpp"

#include <fmt/format.h>

namespace caps {

void select_kernels_for(const scenario& settings) {
  auto kernels = settings.cpu_kernels == "portable" ? portable_cpu_kernels()
                                                    : current_cpu_kernels();
  kernels.intra_op_threads = static_cast<int>(settings.intra_op_threads);
  select_cpu_kernels(kernels); // `make_plan` reports the error if this fails
}

std::optional<std::string> select_kernels_for(recording_file& file) {
  auto recorded = file.meta("arithmetic");
  if (!recorded)
    return std::nullopt;
  auto kernels = parse_cpu_kernels(*recorded);
  if (!select_cpu_kernels(kernels))
    return fmt::format(
      "{}: recorded with CPU kernels {}, but this machine uses "
      "{}; results may differ in the last bits",
      file.path().string(), kernels.text(), current_cpu_kernels().text());
  if (auto reason = describe_nondeterminism(file))
    return fmt::format("{}: {}; results may differ in the last bits",
                       file.path().string(), *reason);
  if (file.meta("numerics") != numerics_revision)
    return fmt::format(
      "{}: recorded by a program whose built-in models or update rules "
      "give different results; only that program can verify it",
      file.path().string());
  if (auto version = file.meta("version"); version != version_text())
    return fmt::format(
      "{}: recorded by {}, but this is {}; results may differ in the last bits",
      file.path().string(), printable(version.value_or("an unknown version")),
      version_text());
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
