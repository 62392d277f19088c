#pragma once

#include <cstdint>
#include <iterator>
#include <map>

namespace caps {

/// Assigns a time to each cut (the models evaluated at one position, such as
/// epoch 3), so that all outputs agree on it. It is the latest time of any
/// report at that or an earlier position. Times thus never decrease, even if a
/// slow node ends early.
template <class Time>
class cut_times {
public:
  /// Adds the time of one node's report. Reports may be added in any order.
  void add(int64_t position, Time time) {
    if (time <= at(position))
      return;
    auto next = std::next(rises_.insert_or_assign(position, time).first);
    while (next != rises_.end() && next->second <= time)
      next = rises_.erase(next);
  }

  /// Returns the time of a cut; 0 if there is no report up to `position`.
  Time at(int64_t position) const {
    auto after = rises_.upper_bound(position);
    return after == rises_.begin() ? Time{} : std::prev(after)->second;
  }

private:
  /// The positions at which the time increases.
  std::map<int64_t, Time> rises_;
};

} // namespace caps
