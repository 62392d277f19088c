// Estimates the time, steps and traffic of a long run from a few short ones of
// the same scenario, whose lengths are `plan.lengths`, in ascending order. It
// extends the straight line through the shortest and the longest, so that the
// fixed costs of starting and ending count only once.

#include "runtime/reporting/outputs/run_totals.hpp"

#include <algorithm>
#include <vector>

namespace caps {

extrapolated_totals extrapolate(const extrapolation_plan& plan,
                                std::span<const run_totals> runs) {
  const auto& lengths = plan.lengths;
  auto extend = [&](double run_totals::* total, size_t from, size_t to) {
    auto slope = (runs[to].*total - runs[from].*total)
                 / static_cast<double>(lengths[to] - lengths[from]);
    return runs.back().*total
           + std::max(0.0, slope)
               * static_cast<double>(plan.full_length - lengths.back());
  };
  run_totals result;
  for (auto total :
       {&run_totals::seconds, &run_totals::compute_seconds, &run_totals::steps,
        &run_totals::tokens, &run_totals::bytes, &run_totals::messages,
        &run_totals::bytes_between_sites})
    result.*total = extend(total, 0, runs.size() - 1);
  // Extrapolate from each pair of adjacent runs too, to show the uncertainty.
  std::vector<double> times;
  for (size_t i = 1; i < runs.size(); ++i)
    times.push_back(extend(&run_totals::seconds, i - 1, i));
  return {result, std::ranges::min(times), std::ranges::max(times)};
}

} // namespace caps
