// Executes one trial: a single run of a study, such as a sweep. The study runs
// in Python and starts this process. It can receive a metric after each
// evaluation, and answer whether the trial continues.

#include "runtime/experiments/study/run_trial.hpp"

#include "messages/base/options.hpp"
#include "models/kernels/device/device.hpp"
#include "runtime/engine/planning/communication_setup.hpp"
#include "runtime/engine/planning/plan.hpp"
#include "runtime/experiments/study/trial_metric_observer.hpp"
#include "runtime/os/interrupt.hpp"
#include "runtime/os/json_channel.hpp"
#include "runtime/os/this_process.hpp"
#include "runtime/recording/format/recording_file.hpp"
#include "runtime/recording/store/recording_level.hpp"
#include "runtime/reporting/outputs/output_directory.hpp"
#include "runtime/run/external_observer.hpp"
#include "runtime/run/resume_run.hpp"
#include "runtime/run/run_scenario.hpp"
#include "runtime/scenario/access_policy.hpp"
#include "runtime/scenario/source_files.hpp"
#include "runtime/scenario/stored_scenario.hpp"
#include "runtime/scenario/writer.hpp"

#include <algorithm>
#include <filesystem>
#include <memory>

namespace caps {

namespace {

/// Whether `folder` has a recording of exactly the scenario `resolved`. A
/// different recording could name foreign code, which resuming would run.
bool has_own_recording(const std::filesystem::path& folder,
                       const std::string& resolved,
                       const components& registry) {
  // An unknown subdirectory may be a backup. Resuming would restore it first,
  // and so replace the recording that is checked below.
  auto expected = result_file_names();
  expected.emplace_back(sources_folder);
  for (const auto& entry : std::filesystem::directory_iterator{folder})
    if (entry.is_directory()
        && !std::ranges::contains(expected, entry.path().filename().string()))
      return false;
  try {
    auto stored = recording_file{folder / "run.caps"}.meta("scenario");
    return stored && resolve_beside(*stored, resolved, registry) == resolved;
  } catch (const error&) {
    return false;
  }
}

/// Returns an observer that reports `metric` and lets the study stop the run;
/// null if there is no metric.
std::unique_ptr<external_observer> report_to_study(json_channel& study,
                                                   const std::string& metric) {
  if (metric.empty())
    return nullptr;
  auto result = std::make_unique<external_observer>();
  auto on_value
    = [&study, &interrupted = watch_interrupts(),
       &canceled = result->cancel_requested](int64_t position, double value) {
        if (canceled || interrupted)
          return; // ignore the evaluation triggered by stopping
        study.send({{"position", position}, {"value", to_text(value)}});
        canceled = study.receive() != "true";
      };
  result->make_observer = [metric, on_value](const run_plan& plan) {
    return std::make_shared<trial_metric_observer>(
      metric, static_cast<size_t>(plan.scenario.nodes), on_value, plan.metrics);
  };
  return result;
}

exit_code resume_or_start_trial(const trial_options& options,
                                const components& registry,
                                json_channel& study) {
  auto loaded = load_run(options, registry);
  normalize_scenario(loaded);
  auto& resolved = loaded.scenario;
  auto text = to_toml(resolved);
  auto threads = options.threads > 0
                   ? options.threads
                   : std::max<size_t>(1, available_cores() / options.jobs);
  if (options.resume && records_events(resolved.recording)
      && has_own_recording(options.out, text, registry)) {
    auto observer = report_to_study(study, options.metric);
    resume_options resume;
    resume.recording = options.out;
    resume.threads = threads;
    resume.quiet = true;
    resume.extra_observer = observer.get();
    resume.callback_fd = options.callback_fd;
    // The directory may be somebody else's; only the study's code is trusted.
    auto cautious = registry;
    cautious.policy = trust_code_in(text);
    try {
      return resume_run(resume, cautious);
    } catch (const error& e) {
      if (e.code() == exit_code::interrupted)
        throw;
      // The partial run is unusable: start over.
    }
  }
  auto observer = report_to_study(study, options.metric);
  run_options start = options;
  start.threads = threads;
  start.force = true;
  start.quiet = true;
  start.extra_observer = observer.get();
  return run_scenario(start, registry);
}

} // namespace

exit_code run_trial(const trial_options& options, const components& registry) {
  own_device_share() = own_device_share().part(options.job, options.jobs);
  json_channel study{options.channel};
  try {
    return resume_or_start_trial(options, registry, study);
  } catch (const error& e) {
    study.send({{"error", e.what()}});
    return e.code();
  }
}

} // namespace caps
