#pragma once

#include "actors/observation/run_event.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

namespace caps {

/// Detects that fast nodes finished their steps early and idled for much of the
/// run. The run then takes as long as its slowest node under any protocol,
/// which hides the benefit of asynchronous training.
class idle_nodes {
public:
  struct options {
    /// Nodes with higher IDs are servers.
    node_id training_nodes = 0;
    /// Steps per round.
    int64_t local_steps = 1;
    bool is_real_clock = false;
    /// Nodes that miss a part of the run, and so count as neither fast nor
    /// slow. Initially those that join late.
    std::set<node_id> absent{};
  };

  explicit idle_nodes(options settings) : options_(std::move(settings)) {}

  void add(const metrics_row& row);
  void add(const view_row& view);

  /// Describes the idle time; `nullopt` if there was little.
  std::optional<std::string> warning() const;

private:
  /// The first row with a node's highest step count.
  struct last_step {
    int64_t step = 0;
    double seconds = 0;
  };

  options options_;
  std::map<node_id, last_step> last_steps_;
};

} // namespace caps
