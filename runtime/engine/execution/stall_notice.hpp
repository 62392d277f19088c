#pragma once

#include "actors/observation/run_event.hpp"

#include <chrono>
#include <map>
#include <optional>
#include <string>

namespace caps {

/// Reports the unfinished nodes when a real-clock run makes no progress. It
/// never ends the run, because live nodes may be arbitrarily slow.
class stall_notice {
public:
  using clock = std::chrono::steady_clock;

  /// Idle time before the first notice; doubles with each notice.
  static constexpr auto initial_interval = std::chrono::seconds{30};

  /// Expects `nodes` nodes to finish.
  explicit stall_notice(node_id nodes, clock::time_point now = clock::now());

  /// Restarts the idle time if `event` is a step, the end of a node's training,
  /// or a row of metrics.
  void observe(const run_event& event, clock::time_point now);

  /// Returns a notice if one is due.
  std::optional<std::string> take(clock::time_point now);

private:
  /// Steps of the nodes that have not finished.
  std::map<node_id, int64_t> steps_;
  clock::time_point last_progress_;
  clock::duration interval_ = initial_interval;
};

} // namespace caps
