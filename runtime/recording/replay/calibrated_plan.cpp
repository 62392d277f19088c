// Builds a virtual-clock plan with the step times and latencies of a recorded
// run, so that a real-clock run can continue as a simulation. A trace is a text
// file of measured durations, from which the simulation takes its step times or
// latencies.

#include "runtime/recording/replay/calibrated_plan.hpp"

#include "messages/base/atomic_file.hpp"
#include "messages/base/errors.hpp"
#include "runtime/recording/replay/run_timings.hpp"
#include "runtime/scenario/source_files.hpp"
#include "runtime/scenario/writer.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <system_error>
#include <utility>

namespace caps {

namespace {

namespace fs = std::filesystem;

/// Longer traces are subsampled at a fixed stride.
constexpr size_t times_max = 50'000;

using time_samples = std::vector<int64_t>;

/// Writes the times in seconds and returns the path to use in the scenario.
std::string write_trace(const fs::path& folder, const std::string& name,
                        const time_samples& all,
                        const std::string& description) {
  auto file = folder / name;
  auto text = fmt::format("# {}, in seconds\n", description);
  auto every = (all.size() + times_max - 1) / times_max;
  for (size_t i = 0; i < all.size(); i += every)
    text += fmt::format(
      "{:.9f}\n", static_cast<double>(std::max<int64_t>(0, all[i])) / 1e9);
  write_file(file, text, fsync_mode::later);
  return file.string();
}

template <class Map>
time_samples pooled(const Map& all) {
  time_samples result;
  for (const auto& [key, samples] : all)
    result.insert(result.end(), samples.begin(), samples.end());
  return result;
}

compute_model compute_with_trace(const std::string& trace) {
  compute_model result;
  result.trace = trace;
  return result;
}

/// Returns `link` with its delay model replaced by a trace.
link_model link_with_trace(link_model link, const std::string& trace) {
  link_model fresh;
  link.latency = fresh.latency;
  link.jitter = fresh.jitter;
  link.distribution = fresh.distribution;
  link.bandwidth = fresh.bandwidth;
  link.trace = trace;
  return link;
}

/// Returns `run` on the virtual clock, with the measured times as traces. The
/// measurements include the delays that the scenario injected, so these are
/// removed. Drop, duplication and reordering settings are preserved.
scenario with_traces(scenario run, const run_timings& measured,
                     const fs::path& traces) {
  require_gradients(measured);
  std::error_code problem;
  fs::create_directories(traces, problem);
  if (problem)
    throw error(fmt::format("{}: cannot create directory: {}", traces.string(),
                            problem.message()));
  run.name += "-calibrated";
  run.clock = "virtual";
  run.node_overrides.clear();
  run.link_overrides.clear();
  run.devices = {};
  run.network = {};
  run.compute = compute_with_trace(write_trace(
    traces, "steps.txt", pooled(measured.step_times), "steps of all nodes"));
  auto latencies = pooled(measured.latencies);
  if (!latencies.empty())
    run.link = link_with_trace(run.link,
                               write_trace(traces, "latencies.txt", latencies,
                                           "latencies of all edges"));
  for (const auto& [id, all] : measured.step_times)
    run.node_overrides.push_back(
      {id,
       {},
       compute_with_trace(write_trace(traces, fmt::format("steps-{}.txt", id),
                                      all,
                                      fmt::format("steps of node {}", id)))});
  return run;
}

} // namespace

run_plan make_calibrated_plan(run_plan original, recording_file& file,
                              const std::filesystem::path& times,
                              const components& registry, setup_phase* setup) {
  auto calibrated
    = with_traces(std::move(original.scenario), measure_run(file), times);
  auto loaded
    = parse_recorded_scenario(to_toml(calibrated), "the calibrated scenario",
                              {}, with_sources_of(registry, calibrated));
  auto result = make_plan(std::move(loaded), setup);
  result.findings = std::move(original.findings);
  // It continues the events of a real ring.
  result.training.communication.condensed_ring.reset();
  return result;
}

} // namespace caps
