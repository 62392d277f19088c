#pragma once

#include "messages/node_id.hpp"

#include <chrono>
#include <cstddef>
#include <vector>

namespace caps {

/// Says when each client of a federated run is online, as a function of the
/// time since training started. It never changes, so all nodes of a process
/// share one instance, and no snapshot holds it.
class online_times {
public:
  using duration = std::chrono::nanoseconds;

  static constexpr duration never = duration::max();

  /// `client` is online from `start` until just before `end`.
  struct interval {
    node_id client = no_node;
    duration start{0};
    duration end = never;
  };

  /// How the intervals of one client repeat.
  struct cycle {
    /// 0 if they do not repeat. Otherwise they all lie within [0, period].
    duration period{0};
    /// The time within the period at which training starts.
    duration phase{0};
  };

  struct status {
    bool is_online = false;
    /// When `is_online` changes next; may be `never`.
    duration until = never;
  };

  /// @param intervals in any order; they may be empty, touch or overlap
  /// @param cycles one for each client
  online_times(std::vector<interval> intervals, std::vector<cycle> cycles);

  /// @pre `client` exists, and `time` is not negative
  status at(node_id client, duration time) const;

  /// Returns when a node is next offline: `now` if it is, and `never` if it
  /// stays online or is no client.
  duration offline_from(node_id node, duration now) const;

  /// The longest period of any client; 0 if no intervals repeat.
  duration longest_period() const noexcept { return longest_period_; }

  /// From this time on, only clients with a period come and go.
  duration repeats_from() const noexcept { return repeats_from_; }

private:
  /// Disjoint, and sorted by client and time. Those of client i begin at index
  /// `first_[i]`, and end before `first_[i + 1]`.
  std::vector<interval> intervals_;
  std::vector<size_t> first_;
  std::vector<cycle> cycles_;
  duration longest_period_{0};
  duration repeats_from_{0};
};

} // namespace caps
