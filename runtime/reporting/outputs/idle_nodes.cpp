// Detects that fast nodes finished their steps early and idled for much of the
// run. The run then takes as long as its slowest node under any protocol, which
// hides the benefit of asynchronous training. Nodes that crashed, or were ever
// missing from a view (the list of live nodes), are ignored.

#include "runtime/reporting/outputs/idle_nodes.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace caps {

namespace {

// A node counts as idle if the time from its last step to the end of the run
// exceeds all three bounds below. The first is a fraction of the run's time.

constexpr double idle_fraction_min = 0.4;

/// The second bound is in rounds of the slowest node, because even synchronous
/// nodes can finish a round apart.
constexpr double idle_rounds_min = 2;

/// The third bound applies only on the real clock, where the operating system's
/// scheduling alone can delay a node.
constexpr double idle_real_seconds_min = 10;

} // namespace

void idle_nodes::add(const metrics_row& row) {
  if (row.node >= options_.training_nodes)
    return;
  if (row.crashed)
    options_.absent.insert(row.node);
  if (auto& last = last_steps_[row.node]; row.step > last.step)
    last = {row.step, row.report_time.value_or(row.time)};
}

void idle_nodes::add(const view_row& view) {
  for (node_id id = 0; id < options_.training_nodes; ++id)
    if (!std::ranges::binary_search(view.live_nodes, id))
      options_.absent.insert(id);
}

std::optional<std::string> idle_nodes::warning() const {
  auto present = last_steps_;
  for (auto id : options_.absent)
    present.erase(id);
  auto slowest = std::ranges::max_element(
    present, {}, [](const auto& entry) { return entry.second.seconds; });
  if (slowest == present.end() || slowest->second.seconds <= 0)
    return std::nullopt;
  // Convert the bounds to fractions of the run's time, and use the largest.
  auto end = slowest->second;
  auto rounds
    = static_cast<double>(end.step) / static_cast<double>(options_.local_steps);
  auto bound = std::max(idle_fraction_min, idle_rounds_min / rounds);
  if (options_.is_real_clock)
    bound = std::max(bound, idle_real_seconds_min / end.seconds);
  int count = 0;
  double sum = 0;
  for (const auto& [id, last] : present)
    if (auto fraction = 1 - last.seconds / end.seconds;
        last.step >= end.step && fraction > bound) {
      ++count;
      sum += fraction;
    }
  if (count == 0)
    return std::nullopt;
  return fmt::format(
    "{} node{} finished early and idled for {:.0f} % of the run, until node {} "
    "had finished; set training.duration instead of epochs or steps, so that "
    "all nodes train until the end",
    count, count == 1 ? "" : "s", 100 * sum / count, slowest->first);
}

} // namespace caps
