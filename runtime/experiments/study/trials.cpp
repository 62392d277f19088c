#include "runtime/experiments/study/trials.hpp"

#include <chrono>

namespace caps {

namespace {

/// Interval between checks of the interrupt flag.
constexpr std::chrono::milliseconds trials_poll_interval{50};

} // namespace

size_t trials::add() {
  std::lock_guard lock{mutex_};
  runs_.emplace_back();
  return runs_.size() - 1;
}

void trials::start(size_t run) {
  std::lock_guard lock{mutex_};
  runs_[run] = {};
}

void trials::report(size_t run, int64_t position, double value) {
  std::lock_guard lock{mutex_};
  runs_[run].values[position] = value;
  changed_.notify_all();
}

void trials::end(size_t run) {
  std::lock_guard lock{mutex_};
  runs_[run].ended = true;
  changed_.notify_all();
}

std::optional<bool> trials::apply_median_rule(size_t run,
                                              int64_t position) const {
  std::vector<const learning_curve*> others;
  for (size_t i = 0; i < run; ++i) {
    const auto& x = runs_[i];
    auto has_reached
      = !x.values.empty() && x.values.rbegin()->first >= position;
    if (!has_reached && !x.ended)
      return std::nullopt;
    others.push_back(&x.values);
  }
  return is_below_median(runs_[run].values, position, others);
}

std::optional<bool> trials::should_stop(size_t run, int64_t position) const {
  std::lock_guard lock{mutex_};
  return apply_median_rule(run, position);
}

bool trials::wait_should_stop(size_t run, int64_t position) const {
  std::unique_lock lock{mutex_};
  while (!interrupted_) {
    if (auto result = apply_median_rule(run, position))
      return *result;
    changed_.wait_for(lock, trials_poll_interval);
  }
  return false;
}

} // namespace caps
