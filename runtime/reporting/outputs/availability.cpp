// Measures how much training a run loses because nodes fail, leave or join
// late. A view is the list of live nodes after such a change.
// Ids from `nodes_` on are servers, and `absent_` holds the late joiners.

#include "runtime/reporting/outputs/availability.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace caps {

void availability::notify(const run_event& event) {
  match(
    event,
    [&](const metrics_row& x) {
      if (x.node < nodes_)
        last_[x.node] = std::max(last_[x.node], x.step);
    },
    [&](const step_progress& x) {
      if (x.node < nodes_)
        last_[x.node] = x.step;
    },
    [&](const steps_taken& x) {
      taken_[x.node] = {x.node, taken_[x.node].count + x.count, x.first_step};
    },
    [&](const run_end& x) { excluded_ = x.excluded_nodes; },
    [&](const view_row& x) { views_.push_back(x); },
    [&](const node_metrics& x) { add_metrics(x); });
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

availability::costs
availability::conclude(std::optional<double> goodput) const {
  costs result;
  result.views = std::ssize(views_);
  result.longest_stall = longest_stall_;
  result.longest_transfer = longest_transfer_;
  result.goodput = goodput;
  int64_t end = 0;
  for (const auto& [node, step] : last_)
    end = std::max(end, step);
  // Steps before a late joiner's first do not count as missed.
  for (node_id node = 0; node < nodes_; ++node) {
    auto is_late = absent_.contains(node);
    auto has_joined = std::ranges::any_of(views_, [node](const view_row& view) {
      return std::ranges::binary_search(view.live_nodes, node);
    });
    if (is_late && (!has_joined || !taken_.contains(node)))
      continue; // it never trained
    auto taken = taken_.contains(node) ? taken_.at(node) : steps_taken{};
    auto is_gone
      = std::ranges::binary_search(excluded_, node) || !last_.contains(node);
    auto due
      = (is_gone ? end : last_.at(node)) - (is_late ? taken.first_step : 0);
    result.missed_updates += std::max<int64_t>(0, due - taken.count);
  }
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
