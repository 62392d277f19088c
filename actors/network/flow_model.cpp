#include "actors/network/flow_model.hpp"

#include <algorithm>
#include <cmath>
#include <functional>

namespace caps {

namespace {

/// Relative error up to which a rate counts as fair. It ends the propagation of
/// a change that acknowledgments carry from link to link.
constexpr double fairness_tolerance = 1e-6;

} // namespace

std::chrono::nanoseconds bounded_duration(double seconds) {
  constexpr double seconds_max = 30 * 365 * 24 * 3600.0;
  return std::chrono::nanoseconds{
    std::llround(std::min(seconds, seconds_max) * 1e9)};
}

flow_model::flow_model(const std::vector<link_properties>& links) {
  links_.reserve(links.size());
  for (const auto& x : links)
    links_.push_back({.capacity = x.capacity});
}

void flow_model::start(flow_id id, std::vector<link_use> route, double bytes,
                       double max_rate) {
  for (const auto& x : route)
    changed_links_.push_back(x.link);
  add(id, std::move(route), {.remaining = bytes, .max_rate = max_rate});
  flows_[id].is_affected = true;
  affected_.push_back(id);
}

void flow_model::restore(flow_id id, std::vector<link_use> route,
                         const progress& state) {
  add(id, std::move(route), state);
  finishes_.emplace(state.finish, id);
}

void flow_model::add(flow_id id, std::vector<link_use> route,
                     const progress& state) {
  for (const auto& x : route) {
    auto& all = links_[x.link].flows;
    all.insert(std::ranges::lower_bound(all, id, {}, &link_flow::id),
               {id, x.weight});
  }
  flows_.resize(std::max(flows_.size(), id + 1));
  flows_[id] = {std::move(route), state};
}

std::vector<flow_model::flow_id> flow_model::finish_next() {
  std::vector<flow_id> result;
  auto time = finishes_.begin()->first;
  while (!finishes_.empty() && finishes_.begin()->first == time) {
    auto id = finishes_.extract(finishes_.begin()).value().second;
    for (const auto& x : std::exchange(flows_[id].route, {})) {
      auto& all = links_[x.link].flows;
      all.erase(std::ranges::lower_bound(all, id, {}, &link_flow::id));
      changed_links_.push_back(x.link);
    }
    result.push_back(id);
  }
  return result;
}

std::optional<flow_model::duration> flow_model::next_finish() const {
  if (finishes_.empty())
    return std::nullopt;
  return finishes_.begin()->first;
}

double flow_model::remaining(flow_id id, duration now) const {
  const auto& x = flows_[id].state;
  auto seconds = std::chrono::duration<double>(now - x.updated).count();
  return seconds > 0 ? std::max(0.0, x.remaining - x.rate * seconds)
                     : x.remaining;
}

void flow_model::update_rates(duration now) {
  std::ranges::sort(changed_links_);
  auto repeated = std::ranges::unique(changed_links_);
  changed_links_.erase(repeated.begin(), repeated.end());
  for (auto id : changed_links_)
    for (const auto& x : links_[id].flows)
      if (flows_[x.id].state.bottleneck == id)
        mark_affected(x.id, now);
  changed_links_.clear();
  for (size_t solved = 0; solved < affected_.size();) {
    solved = affected_.size();
    fill();
    for (auto id : touched_)
      mark_unfair_flows(id, now);
    touched_.clear();
  }
  for (auto id : affected_) {
    auto& x = flows_[id].state;
    x.updated = now;
    x.finish = now + bounded_duration(x.remaining / x.rate);
    finishes_.emplace(x.finish, id);
    flows_[id].is_affected = false;
  }
  affected_.clear();
}

void flow_model::mark_affected(flow_id id, duration now) {
  auto& x = flows_[id];
  if (std::exchange(x.is_affected, true))
    return;
  finishes_.erase({x.state.finish, id});
  x.state.remaining = remaining(id, now);
  x.state.updated = now;
  affected_.push_back(id);
}

void flow_model::fill() {
  for (auto id : affected_) {
    auto& x = flows_[id];
    x.is_fixed = false;
    if (x.state.max_rate != unlimited || x.route.empty())
      limits_.push_back({x.state.max_rate, false, id});
    for (const auto& use : x.route)
      touch(use.link);
  }
  std::ranges::make_heap(limits_, std::greater{});
  while (!limits_.empty()) {
    std::ranges::pop_heap(limits_, std::greater{});
    auto next = limits_.back();
    limits_.pop_back();
    if (!next.is_link) {
      fix_rate(flows_[next.index], next.rate, no_link);
      continue;
    }
    auto& own = links_[next.index];
    if (own.open_flows == 0)
      continue;
    // Flows that other limits have fixed leave more to the remaining ones.
    if (auto share = own.residual / own.open_weight; share > next.rate) {
      limits_.push_back({share, true, next.index});
      std::ranges::push_heap(limits_, std::greater{});
      continue;
    }
    for (const auto& x : own.flows)
      if (flows_[x.id].is_affected)
        fix_rate(flows_[x.id], next.rate, next.index);
  }
}

void flow_model::touch(link_id id) {
  auto& own = links_[id];
  if (std::exchange(own.is_touched, true))
    return;
  touched_.push_back(id);
  own.residual = own.capacity;
  own.open_weight = 0;
  own.open_flows = 0;
  for (const auto& x : own.flows) {
    if (flows_[x.id].is_affected) {
      own.open_weight += x.weight;
      ++own.open_flows;
    } else {
      own.residual -= x.weight * flows_[x.id].state.rate;
    }
  }
  limits_.push_back({std::max(0.0, own.residual) / own.open_weight, true, id});
}

void flow_model::fix_rate(flow& x, double rate, link_id bottleneck) {
  if (std::exchange(x.is_fixed, true))
    return;
  x.state.rate = rate;
  x.state.bottleneck = bottleneck;
  for (const auto& use : x.route) {
    auto& own = links_[use.link];
    own.residual -= use.weight * rate;
    own.open_weight -= use.weight;
    --own.open_flows;
  }
}

void flow_model::mark_unfair_flows(link_id id, duration now) {
  auto& own = links_[id];
  own.is_touched = false;
  double highest = 0;
  double lowest_limited = unlimited;
  for (const auto& x : own.flows) {
    const auto& state = flows_[x.id].state;
    highest = std::max(highest, state.rate);
    if (state.bottleneck == id)
      lowest_limited = std::min(lowest_limited, state.rate);
  }
  auto has_slack = own.residual > fairness_tolerance * own.capacity;
  for (const auto& x : own.flows) {
    const auto& state = flows_[x.id].state;
    auto gets_too_much = state.rate > lowest_limited * (1 + fairness_tolerance);
    auto gets_too_little
      = state.bottleneck == id
        && (has_slack || highest > state.rate * (1 + fairness_tolerance));
    if (gets_too_much || gets_too_little)
      mark_affected(x.id, now);
  }
}

} // namespace caps
