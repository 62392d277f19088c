#include "tests/bench/ratio.hpp"

#include "tests/bench/bench_device.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>

namespace caps::bench {

namespace {

using clock = std::chrono::steady_clock;
using seconds = std::chrono::duration<double>;

constexpr int turns = 15;
constexpr auto turn_length = seconds{0.03};

double time_of(const std::function<void()>& work, int repetitions) {
  auto start = clock::now();
  for (int i = 0; i < repetitions; ++i)
    work();
  wait_for_device();
  return seconds{clock::now() - start}.count() / repetitions;
}

/// Warms up and returns the number of repetitions that fill `turn_length`.
int repetitions_for(const std::function<void()>& work) {
  time_of(work, 2);
  auto once = time_of(work, 2);
  return std::max(1, static_cast<int>(turn_length.count() / once));
}

double median(std::vector<double> values) {
  auto middle = values.begin() + static_cast<std::ptrdiff_t>(values.size() / 2);
  std::nth_element(values.begin(), middle, values.end());
  return *middle;
}

struct timing {
  double subject;
  double baseline;
};

timing run(const workload_pair& workloads) {
  auto subject_repetitions = repetitions_for(workloads.subject);
  auto baseline_repetitions = repetitions_for(workloads.baseline);
  std::vector<double> subject, baseline;
  for (int turn = 0; turn < turns; ++turn) {
    subject.push_back(time_of(workloads.subject, subject_repetitions));
    baseline.push_back(time_of(workloads.baseline, baseline_repetitions));
  }
  return {median(std::move(subject)), median(std::move(baseline))};
}

std::string human_time(double time) {
  return time < 0.1 ? fmt::format("{:.1f} us", time * 1e6)
                    : fmt::format("{:.1f} ms", time * 1e3);
}

std::string speed(double bytes, double time) {
  return bytes == 0 ? "" : fmt::format("{:.1f} GB/s", bytes / time * 1e-9);
}

} // namespace

bool print_ratios(const std::vector<ratio>& ratios) {
  auto all_met = true;
  fmt::print("\n{:<38} {:>10} {:>11}   {:<18} {:>10} {:>11} {:>7}  {}\n",
             "subject", "time", "", "baseline", "time", "", "ratio", "goal");
  for (const auto& benchmark : ratios) {
    auto [subject, baseline] = run(benchmark.prepare());
    auto value = benchmark.how == ratio_kind::speedup ? baseline / subject
                 : benchmark.how == ratio_kind::relative_cost
                   ? subject / baseline
                   : (benchmark.subject_bytes / subject)
                       / (benchmark.baseline_bytes / baseline);
    std::string verdict;
    if (benchmark.goal > 0) {
      auto at_least = benchmark.how != ratio_kind::relative_cost;
      auto met = at_least ? value >= benchmark.goal : value <= benchmark.goal;
      all_met = all_met && met;
      verdict = fmt::format("{} {} {}", at_least ? ">=" : "<=", benchmark.goal,
                            met ? "met" : "MISSED");
    }
    fmt::print("{:<38} {:>10} {:>11}   {:<18} {:>10} {:>11} {:>7.2f}  {}\n",
               benchmark.name, human_time(subject),
               speed(benchmark.subject_bytes, subject), benchmark.baseline,
               human_time(baseline), speed(benchmark.baseline_bytes, baseline),
               value, verdict);
    std::fflush(stdout);
  }
  return all_met;
}

} // namespace caps::bench
