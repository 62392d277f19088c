#include "actors/protocols/base/adaptive_timeout.hpp"

#include "messages/base/median_mad.hpp"
#include "models/tensor/state_values.hpp"

#include <algorithm>

namespace caps {

namespace {

constexpr size_t timeout_samples_max = 32;
/// Median absolute deviations; 2.7 standard deviations of a normal
/// distribution.
constexpr int64_t deviations = 4;

} // namespace

void adaptive_timeout::add_sample(duration late) {
  if (!plan_->adaptive)
    return;
  late = std::max(late, duration::zero());
  if (seen_.size() < timeout_samples_max)
    seen_.push_back(late);
  else
    seen_[next_] = late;
  next_ = (next_ + 1) % timeout_samples_max;
}

adaptive_timeout::duration adaptive_timeout::limit(duration allowance) const {
  if (seen_.empty())
    return plan_->timeout;
  auto estimate = seen_.size() < samples_min
                    ? 4 * (std::ranges::max(seen_) + allowance)
                    : median_plus_mad(seen_, deviations) + allowance;
  return std::min(estimate, plan_->timeout);
}

void adaptive_timeout::visit_state(state_visitor& visitor) {
  if (!plan_->adaptive)
    return;
  std::vector<int64_t> seen;
  for (auto x : seen_)
    seen.push_back(x.count());
  visitor.integers("late", seen);
  seen_.clear();
  for (auto x : seen)
    seen_.emplace_back(x);
  visit_value(visitor, "next_late", next_);
  next_ %= timeout_samples_max;
}

} // namespace caps
