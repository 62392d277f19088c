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

double median(std::vector<double> xs) {
  auto middle = xs.begin() + static_cast<std::ptrdiff_t>(xs.size() / 2);
  std::nth_element(xs.begin(), middle, xs.end());
  return *middle;
}

struct timing {
  double subject;
  double baseline;
};

timing run(const workload_pair& x) {
  auto subject_repetitions = repetitions_for(x.subject);
  auto baseline_repetitions = repetitions_for(x.baseline);
  std::vector<double> subject, baseline;
  for (int turn = 0; turn < turns; ++turn) {
    subject.push_back(time_of(x.subject, subject_repetitions));
    baseline.push_back(time_of(x.baseline, baseline_repetitions));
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
  for (const auto& x : ratios) {
    auto [subject, baseline] = run(x.prepare());
    auto value
      = x.how == ratio_kind::speedup ? baseline / subject
        : x.how == ratio_kind::relative_cost
          ? subject / baseline
          : (x.subject_bytes / subject) / (x.baseline_bytes / baseline);
    std::string verdict;
    if (x.goal > 0) {
      auto at_least = x.how != ratio_kind::relative_cost;
      auto met = at_least ? value >= x.goal : value <= x.goal;
      all_met = all_met && met;
      verdict = fmt::format("{} {} {}", at_least ? ">=" : "<=", x.goal,
                            met ? "met" : "MISSED");
    }
    fmt::print("{:<38} {:>10} {:>11}   {:<18} {:>10} {:>11} {:>7.2f}  {}\n",
               x.name, human_time(subject), speed(x.subject_bytes, subject),
               x.baseline, human_time(baseline),
               speed(x.baseline_bytes, baseline), value, verdict);
    std::fflush(stdout);
  }
  return all_met;
}

} // namespace caps::bench
