// Detects that a parameter server's model lost accuracy while late workers
// finished alone. On non-IID data, their last updates pull the model toward
// their own data. The check runs on the real clock, where planning cannot know
// the hosts' speeds. Its warning marks the finished run as degraded. Ids from
// `workers_` on are servers.

#include "runtime/reporting/outputs/straggler_bias.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <tuple>

namespace caps {

namespace {

/// Workers of equal speed finish within about one step of each other.
constexpr double straggler_steps_min = 2;

/// Smaller losses are common between any two evaluations.
constexpr double accuracy_loss_min = 0.03;

} // namespace

void straggler_bias::add(const metrics_row& row) {
  if (row.node < workers_)
    progress_[row.node] = {row.step, row.time};
  else if (auto accuracy = row.test.get(accuracy_metric))
    accuracies_[row.time] = *accuracy;
}

std::optional<std::string> straggler_bias::warning() const {
  if (progress_.empty() || accuracies_.empty())
    return std::nullopt;
  // The earliest of the workers that made the most steps.
  auto first = std::ranges::min_element(progress_, {}, [](const auto& entry) {
                 return std::tuple{-entry.second.step, entry.second.time};
               })->second;
  // Compare the final accuracy with the last one before that worker finished.
  // `tail_steps` is the remaining time, in steps of that worker.
  auto [end, final_accuracy] = *accuracies_.rbegin();
  auto later = accuracies_.upper_bound(first.time);
  auto tail_steps = (end / first.time - 1) * static_cast<double>(first.step);
  if (later == accuracies_.begin() || tail_steps < straggler_steps_min)
    return std::nullopt;
  auto before = std::prev(later)->second;
  if (before - final_accuracy < accuracy_loss_min)
    return std::nullopt;
  return fmt::format(
    "the test accuracy fell from {:.2f} % to {:.2f} % while late workers "
    "trained on for {:.3g} s after the first had finished; set "
    "protocol.shared_steps = true",
    100 * before, 100 * final_accuracy, end - first.time);
}

} // namespace caps
