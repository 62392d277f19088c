// Measures how much training a run loses because nodes fail, leave or join
// late. A view is the list of live nodes after such a change. Goodput is the
// completed updates, as a fraction of those possible at the median step time.
// Ids from `nodes_` on are servers, `absent_` holds the late joiners, and
// `has_interval_` means that the run evaluates at fixed times.

#include "runtime/reporting/outputs/availability.hpp"

#include "messages/base/options.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace caps {

void availability::notify(const run_event& event) {
  match(
    event, [&](const metrics_row& x) { add_row(x); },
    [&](const step_progress& x) {
      if (x.node < nodes_)
        last_[x.node].step = x.step;
    },
    [&](const steps_taken& x) {
      taken_[x.node] = {x.node, taken_[x.node].count + x.count, x.first_step};
    },
    [&](const run_end& x) { excluded_ = x.excluded_nodes; },
    [&](const view_row& x) { views_.push_back(x); },
    [&](const node_metrics& x) { add_metrics(x); });
}

void availability::add_row(const metrics_row& row) {
  if (row.node >= nodes_)
    return;
  last_[row.node] = {row.time, std::max(last_[row.node].step, row.step)};
  auto& start = interval_starts_[row.node];
  auto steps = row.step - start.step;
  // An interval that ends within a round has too much or too little
  // communication for its steps. Extend such an interval to ten rounds, which
  // makes that error small.
  auto splits_round = has_interval_ || steps % local_steps_ != 0;
  if (constexpr int64_t many_rounds = 10;
      steps >= 0 && splits_round && steps / local_steps_ < many_rounds)
    return;
  if (steps > 0)
    intervals_.push_back({start.time, row.time, static_cast<double>(steps)});
  start = {row.time, row.step};
}

void availability::add_metrics(const node_metrics& metrics) {
  if (metrics.stamp.source >= nodes_)
    return;
  for (const auto& metric : metrics.values) {
    if (metric.name == "stall_seconds")
      longest_stall_ = std::max(longest_stall_, metric.value);
    if (metric.name == "state_transfer_seconds")
      longest_transfer_ = std::max(longest_transfer_.value_or(0), metric.value);
  }
}

std::optional<double> availability::median_step_time() const {
  std::vector<double> step_times;
  for (const auto& interval : intervals_) {
    // A membership change stalls training from its cause until the new view
    // takes effect. Such an interval does not show the normal step time.
    auto disturbed = std::ranges::any_of(views_, [&](const view_row& view) {
      return to_seconds(view.time) >= interval.begin
             && to_seconds(view.happened) <= interval.end;
    });
    if (!disturbed)
      step_times.push_back((interval.end - interval.begin) / interval.updates);
  }
  if (step_times.empty())
    return std::nullopt;
  auto middle
    = step_times.begin() + static_cast<std::ptrdiff_t>(step_times.size() / 2);
  std::ranges::nth_element(step_times, middle);
  return *middle > 0 ? std::optional{*middle} : std::nullopt;
}

availability::costs availability::conclude() const {
  costs result;
  result.views = std::ssize(views_);
  result.longest_stall = longest_stall_;
  result.longest_transfer = longest_transfer_;
  auto step_time = median_step_time();
  time_and_step end;
  for (const auto& [node, progress] : last_)
    end
      = {std::max(end.time, progress.time), std::max(end.step, progress.step)};
  // Steps before a late joiner's first count as neither missed nor possible.
  double completed = 0, possible = 0;
  for (node_id node = 0; node < nodes_; ++node) {
    auto is_late = absent_.contains(node);
    auto joined = std::ranges::find_if(views_, [node](const view_row& view) {
      return std::ranges::binary_search(view.live_nodes, node);
    });
    if (is_late && (joined == views_.end() || !taken_.contains(node)))
      continue; // it never trained
    auto taken = taken_.contains(node) ? taken_.at(node) : steps_taken{};
    auto is_gone
      = std::ranges::binary_search(excluded_, node) || !last_.contains(node);
    auto due = (is_gone ? end : last_.at(node)).step
               - (is_late ? taken.first_step : 0);
    result.missed_updates += std::max<int64_t>(0, due - taken.count);
    completed += static_cast<double>(taken.count);
    if (step_time)
      possible
        += (end.time - (is_late ? to_seconds(joined->time) : 0)) / *step_time;
  }
  if (possible > 0)
    result.goodput = std::clamp(completed / possible, 0., 1.);
  return result;
}

std::string to_text(const availability::costs& totals) {
  auto result
    = fmt::format("{} view{}", totals.views, totals.views == 1 ? "" : "s");
  if (totals.missed_updates > 0)
    result += fmt::format(", {} updates missed", totals.missed_updates);
  if (totals.goodput)
    result += fmt::format(", goodput {:.1f} %", 100 * *totals.goodput);
  return result + fmt::format(", longest stall {:.3g} s", totals.longest_stall);
}

} // namespace caps
