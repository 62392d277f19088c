#pragma once

#include <cstdint>
#include <iterator>
#include <map>

namespace caps {

/// Gives each cut the time of its latest member, for all outputs. Nodes that
/// ended at an earlier position are members too, so times never decrease.
template <class Time>
class cut_times {
public:
  /// Members may be added in any order.
  void add(int64_t position, Time time) {
    if (time <= at(position))
      return;
    auto next = std::next(rises_.insert_or_assign(position, time).first);
    while (next != rises_.end() && next->second <= time)
      next = rises_.erase(next);
  }

  /// Returns 0 for a cut without members.
  Time at(int64_t position) const {
    auto after = rises_.upper_bound(position);
    return after == rises_.begin() ? Time{} : std::prev(after)->second;
  }

private:
  /// The positions at which the time increases.
  std::map<int64_t, Time> rises_;
};

} // namespace caps
