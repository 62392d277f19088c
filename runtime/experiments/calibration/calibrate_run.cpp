#include "runtime/experiments/calibration/calibrate_run.hpp"

#include "runtime/experiments/calibration/calibration.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/recording/replay/recorded_plan.hpp"
#include "runtime/reporting/outputs/console.hpp"
#include "runtime/reporting/outputs/json_output.hpp"
#include "runtime/scenario/writer.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <fstream>

namespace caps {

namespace {

namespace fs = std::filesystem;

/// Mean, median and 99th percentile of times, in seconds.
struct timing_statistics {
  explicit timing_statistics(std::vector<int64_t> all) : count(all.size()) {
    if (all.empty())
      return;
    std::ranges::sort(all);
    double sum = 0;
    for (auto x : all)
      sum += static_cast<double>(x);
    mean = sum / static_cast<double>(all.size()) / 1e9;
    median = static_cast<double>(all[(all.size() - 1) / 2]) / 1e9;
    p99 = static_cast<double>(all[(all.size() - 1) * 99 / 100]) / 1e9;
  }

  json_object json() const {
    return {{"count", count}, {"mean", mean}, {"median", median}, {"p99", p99}};
  }

  std::string text() const {
    return fmt::format("{:10} {:12.6f} {:12.6f} {:12.6f}", count, mean, median,
                       p99);
  }

  size_t count;
  double mean = 0;
  double median = 0;
  double p99 = 0;
};

json_object json_of(const run_timings& x) {
  json_object result{
    {"gradients", x.throughput.gradients},
    {"seconds", x.throughput.seconds},
    {"gradients_per_second", x.throughput.gradients_per_second()},
    {"waiting", x.throughput.waiting},
    {"mean_staleness", x.throughput.mean_staleness()}};
  auto& staleness = result["staleness"] = json_object::object();
  for (auto [key, count] : x.throughput.staleness)
    staleness[std::to_string(key)] = count;
  auto& steps = result["steps"] = json_object::object();
  for (const auto& [id, all] : x.step_times)
    steps[std::to_string(id)] = timing_statistics{all}.json();
  auto& latencies = result["latencies"] = json_object::object();
  for (const auto& [ends, all] : x.latencies)
    latencies[fmt::format("{} {}", ends.first, ends.second)]
      = timing_statistics{all}.json();
  return result;
}

void print_timing_statistics(const std::string& name, const run_timings& x) {
  print("{}: {} gradients in {:.3f} s, {:.1f} per second; nodes waited {:.1f} "
        "% of the time; mean staleness {:.3f}\n",
        name, x.throughput.gradients, x.throughput.seconds,
        x.throughput.gradients_per_second(), 100 * x.throughput.waiting,
        x.throughput.mean_staleness());
  print("{:12} {:>10} {:>12} {:>12} {:>12}\n", "seconds", "count", "mean",
        "median", "p99");
  for (const auto& [id, all] : x.step_times)
    print("{:12} {}\n", fmt::format("node {}", id),
          timing_statistics{all}.text());
  for (const auto& [ends, all] : x.latencies)
    print("{:12} {}\n", fmt::format("{} to {}", ends.first, ends.second),
          timing_statistics{all}.text());
}

void write_scenario(scenario x, const fs::path& file,
                    const fs::path& recording) {
  std::ofstream out{file};
  out << "# Virtual-clock scenario calibrated to the timings of\n#   "
      << recording.string() << "\n#\n#   caps_runtime --scenario "
      << file.string() << "\n"
      << to_toml(x);
  out.close();
  if (!out)
    throw error(fmt::format("{}: cannot write file", file.string()));
}

} // namespace

exit_code calibrate_run(const calibrate_options& options,
                        const components& known) {
  auto traces = options.out;
  traces.replace_extension();
  if (!options.out.empty() && options.out.extension() != ".toml")
    throw input_error(fmt::format("--out {}: expected a name that ends in "
                                  ".toml",
                                  options.out.string()));
  if (options.out.empty() && (options.pooled || options.force))
    throw input_error("--pooled and --force require --out");
  for (const auto& x : {options.out, traces})
    if (!options.out.empty() && !options.force && fs::exists(x))
      throw input_error(fmt::format("{}: already exists; choose another --out, "
                                    "or overwrite it with --force",
                                    x.string()));
  recording_file file{options.recording};
  auto measured = measure_run(file);
  if (!options.out.empty()) {
    auto plan = plan_of(file, known, consent_of(options, options.recording));
    auto detail
      = options.pooled ? calibration_detail::pooled : calibration_detail::each;
    write_scenario(
      calibrate_scenario(std::move(plan.content), measured, detail, traces),
      options.out, options.recording);
  }
  if (options.json) {
    auto result = json_of(measured);
    if (!options.out.empty())
      result["scenario"] = options.out.string();
    print_json(result);
    return exit_code::success;
  }
  print_timing_statistics(options.recording.string(), measured);
  if (!options.out.empty())
    print("{}: calibrated scenario for the virtual clock, with timing traces "
          "in {}\n",
          options.out.string(), traces.string());
  flush_standard_output();
  return exit_code::success;
}

} // namespace caps
