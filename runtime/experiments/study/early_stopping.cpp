#include "runtime/experiments/study/early_stopping.hpp"

#include <algorithm>

namespace caps {

namespace {

double median_of(std::vector<double> xs) {
  std::ranges::sort(xs);
  auto half = xs.size() / 2;
  return xs.size() % 2 == 1 ? xs[half] : (xs[half - 1] + xs[half]) / 2;
}

} // namespace

std::optional<double> best_until(const learning_curve& x, int64_t position) {
  std::optional<double> result;
  for (const auto& [at, value] : x)
    if (at <= position && (!result || value > *result))
      result = value;
  return result;
}

std::optional<double> value_at(const learning_curve& x, int64_t position) {
  if (x.empty())
    return std::nullopt;
  auto found = x.lower_bound(position);
  return found != x.end() ? found->second : x.rbegin()->second;
}

bool is_below_median(const learning_curve& own, int64_t position,
                     const std::vector<const learning_curve*>& others) {
  std::vector<double> values;
  for (auto x : others)
    if (!x->empty() && x->rbegin()->first >= position)
      if (auto best = best_until(*x, position))
        values.push_back(*best);
  auto best = best_until(own, position);
  return best && values.size() >= median_trials_min
         && *best < median_of(std::move(values));
}

std::vector<int64_t> rungs_of(int64_t first, int64_t eta, int64_t length) {
  std::vector<int64_t> result;
  for (auto at = first; at < length; at *= eta) {
    result.push_back(at);
    if (at > length / eta)
      break; // the next rung is out of range and could overflow
  }
  return result;
}

std::vector<size_t>
select_promoted(const std::vector<std::optional<double>>& values, int64_t eta) {
  std::vector<size_t> result;
  for (size_t i = 0; i < values.size(); ++i)
    if (values[i])
      result.push_back(i);
  std::ranges::stable_sort(
    result, [&](size_t a, size_t b) { return *values[a] > *values[b]; });
  auto kept = std::max<size_t>(1, values.size() / static_cast<size_t>(eta));
  result.resize(std::min(result.size(), kept));
  std::ranges::sort(result);
  return result;
}

} // namespace caps
