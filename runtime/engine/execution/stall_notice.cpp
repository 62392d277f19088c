// Reports the unfinished nodes when a real-clock run makes no progress. It only
// composes the notice, at doubling intervals, and never ends the run.

#include "runtime/engine/execution/stall_notice.hpp"

#include "messages/base/registry.hpp"

#include <fmt/format.h>

#include <ranges>
#include <vector>

namespace caps {

stall_notice::stall_notice(node_id nodes, clock::time_point now)
  : last_progress_(now) {
  for (node_id id = 0; id < nodes; ++id)
    steps_[id] = 0;
}

void stall_notice::observe(const run_event& event, clock::time_point now) {
  if (auto progress = std::get_if<step_progress>(&event)) {
    if (auto i = steps_.find(progress->node); i != steps_.end())
      i->second = progress->step;
  } else if (auto done = std::get_if<node_done>(&event)) {
    steps_.erase(done->node);
  } else if (!std::holds_alternative<metrics_row>(event)) {
    return;
  }
  last_progress_ = now;
  interval_ = initial_interval;
}

std::optional<std::string> stall_notice::take(clock::time_point now) {
  constexpr size_t shown_max = 5;
  if (now - last_progress_ < interval_)
    return std::nullopt;
  auto seconds
    = std::chrono::duration_cast<std::chrono::seconds>(now - last_progress_);
  interval_ *= 2;
  std::vector<std::string> unfinished;
  for (const auto& [id, step] : std::views::take(steps_, shown_max))
    unfinished.push_back(fmt::format("node {} (step {})", id, step));
  auto text = unfinished.empty() ? "the evaluator" : join(unfinished);
  if (steps_.size() > shown_max)
    text += fmt::format(" and {} more", steps_.size() - shown_max);
  return fmt::format("no progress for {} s: waiting for {}", seconds.count(),
                     text);
}

} // namespace caps
