#include "runtime/reporting/outputs/availability.hpp"

#include "actors/node/node_context.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <cstdlib>

namespace caps {

void availability::notify(const run_event& event) {
  match(
    event, [&](const metrics_row& x) { add_row(x); },
    [&](const view_row& x) { views_.push_back(x); },
    [&](const node_metrics& x) { add_metrics(x); });
}

void availability::add_row(const metrics_row& x) {
  if (x.node >= nodes_)
    return;
  last_[x.node] = {x.time, x.step};
  auto& start = interval_starts_[x.node];
  auto steps = x.step - start.step;
  // A part of a round has too much or too little communication.
  auto splits_round = has_interval_ || steps % local_steps_ != 0;
  if (constexpr int64_t many_rounds = 10;
      steps >= 0 && splits_round && steps / local_steps_ < many_rounds)
    return;
  if (steps > 0)
    intervals_.push_back({start.time, x.time, static_cast<double>(steps)});
  start = last_[x.node];
}

void availability::add_metrics(const node_metrics& metrics) {
  for (const auto& y : metrics.values) {
    if (y.name == "skipped_steps")
      skipped_by_workers_[std::atoi(y.subject.c_str())] = y.value;
    if (metrics.stamp.source >= nodes_)
      continue;
    if (y.name == "stall_seconds")
      longest_stall_ = std::max(longest_stall_, y.value);
    if (y.name == "state_transfer_seconds")
      longest_transfer_ = std::max(longest_transfer_.value_or(0), y.value);
  }
}

std::optional<double> availability::median_step_time() const {
  std::vector<double> paces;
  for (const auto& interval : intervals_) {
    auto disturbed = std::ranges::any_of(views_, [&](const view_row& y) {
      return to_seconds(y.time) >= interval.begin
             && to_seconds(y.happened) <= interval.end;
    });
    if (!disturbed)
      paces.push_back((interval.end - interval.begin) / interval.updates);
  }
  if (paces.empty())
    return std::nullopt;
  auto middle = paces.begin() + static_cast<std::ptrdiff_t>(paces.size() / 2);
  std::ranges::nth_element(paces, middle);
  return *middle > 0 ? std::optional{*middle} : std::nullopt;
}

availability::costs availability::conclude() const {
  costs result;
  result.views = std::ssize(views_);
  result.longest_stall = longest_stall_;
  result.longest_transfer = longest_transfer_;
  auto pace = median_step_time();
  line end;
  for (const auto& [node, x] : last_)
    end = {std::max(end.time, x.time), std::max(end.step, x.step)};
  // A view that takes effect immediately has no step, so estimate it from the
  // time.
  auto step_at = [&](const view_row& x) {
    return x.from_step >= 0 ? static_cast<double>(x.from_step)
                            : to_seconds(x.time) / pace.value_or(INFINITY);
  };
  double made = 0, could = 0, missed = 0;
  for (node_id node = 0; node < nodes_; ++node) {
    double joined = 0, skipped = 0;
    double since = 0; // step at which the node went offline
    auto is_new = absent_.contains(node);
    auto away = is_new;
    for (const auto& x : views_) {
      auto is_there = std::ranges::binary_search(x.live_nodes, node);
      if (is_there == !away)
        continue;
      away = !is_there;
      if (away) {
        since = step_at(x);
        continue;
      }
      skipped += step_at(x) - since;
      if (std::exchange(is_new, false))
        joined = to_seconds(x.time);
      else
        missed += step_at(x) - since;
    }
    if (is_new)
      continue; // never joined
    if (away)
      missed += std::max(0., static_cast<double>(end.step) - since);
    if (auto last = last_.find(node); last != last_.end())
      made += static_cast<double>(last->second.step)
              - (has_servers_ ? 0 : skipped);
    if (pace)
      could += (end.time - joined) / *pace;
  }
  if (has_servers_) {
    missed = 0;
    for (const auto& [worker, steps] : skipped_by_workers_) {
      made -= steps;
      missed += absent_.contains(worker) ? 0 : steps;
    }
  }
  result.missed_updates = std::llround(missed);
  if (could > 0)
    result.goodput = std::clamp(made / could, 0., 1.);
  return result;
}

std::string to_text(const availability::costs& x) {
  auto result = fmt::format("{} view{}", x.views, x.views == 1 ? "" : "s");
  if (x.missed_updates > 0)
    result += fmt::format(", {} updates missed", x.missed_updates);
  if (x.goodput)
    result += fmt::format(", goodput {:.1f} %", 100 * *x.goodput);
  return result + fmt::format(", longest stall {:.3g} s", x.longest_stall);
}

} // namespace caps
