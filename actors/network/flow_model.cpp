// Shares links among concurrent flows by weighted max-min fairness (Bertsekas
// and Gallager, "Data Networks", section 6.5), as SimGrid's flow model does
// (Velho et al. 2013).
//
// The simulated network starts a flow for each transfer of bytes along a route,
// and asks when the next one finishes. When a flow starts or ends, only the
// flows that it affects get new rates. A flow's bytes and rates are stored
// divided by its weight, so fair rates are equal.

#include "actors/network/flow_model.hpp"

#include "actors/network/state_records.hpp"
#include "messages/base/checked_arithmetic.hpp"

#include <algorithm>
#include <bit>
#include <cmath>
#include <functional>

namespace caps {

namespace {

/// Relative error up to which a rate counts as fair. It keeps rounding errors
/// from spreading.
constexpr double fairness_tolerance = 1e-9;

/// Keeps the clock from overflowing after 292 years.
constexpr std::chrono::nanoseconds latest_finish = std::chrono::years{200};

/// An inexact model rounds the ends of flows if a change affects more of them.
constexpr size_t exact_flows_max = 512;

/// Rounds a finish time to a multiple of about 1/64 of the flow's duration. The
/// unit is a power of two, so that different flows round to the same times.
std::chrono::nanoseconds rounded_finish(std::chrono::nanoseconds finish,
                                        std::chrono::nanoseconds length) {
  std::chrono::nanoseconds unit{
    std::bit_floor(static_cast<uint64_t>(length.count() / 64 + 1))};
  return (finish + unit / 2) / unit * unit;
}

} // namespace

flow_model::flow_model(const std::vector<link_properties>& links, bool is_exact)
  : is_exact_(is_exact) {
  links_.reserve(links.size());
  for (const auto& properties : links)
    links_.push_back({.capacity = properties.capacity});
}

void flow_model::start(flow_id id, std::span<const link_id> route, double bytes,
                       double max_rate, double weight) {
  changed_links_.insert(changed_links_.end(), route.begin(), route.end());
  add(id, route, {weight, bytes / weight, bytes / weight, max_rate / weight});
  flows_[id].is_affected = true;
  affected_.push_back(id);
}

void flow_model::add(flow_id id, std::span<const link_id> route,
                     const progress& state) {
  for (auto crossed : route) {
    auto& all = links_[crossed].flows;
    all.insert(std::ranges::lower_bound(all, id, {}, &link_flow::id),
               {id, state.weight});
  }
  flows_.resize(std::max(flows_.size(), id + 1));
  auto& own = flows_[id];
  own.route.assign(route.begin(), route.end());
  own.state = state;
  own.is_running = true;
}

std::vector<flow_model::flow_id> flow_model::finish_next() {
  std::vector<flow_id> result;
  auto time = finishes_.begin()->first;
  while (!finishes_.empty() && finishes_.begin()->first == time) {
    auto id = finishes_.extract(finishes_.begin()).value().second;
    for (auto crossed : flows_[id].route) {
      auto& all = links_[crossed].flows;
      all.erase(std::ranges::lower_bound(all, id, {}, &link_flow::id));
      changed_links_.push_back(crossed);
    }
    flows_[id].is_running = false;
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
  if (!is_running(id))
    return 0;
  const auto& state = flows_[id].state;
  return remaining_at(state, now) * state.weight;
}

double flow_model::remaining_at(const progress& state, duration now) {
  auto seconds = to_seconds(now - state.updated);
  return seconds > 0 ? std::max(0.0, state.remaining - state.rate * seconds)
                     : state.remaining;
}

void flow_model::update_rates(duration now) {
  // Start with the new flows, and those whose bottleneck link has changed.
  std::ranges::sort(changed_links_);
  auto repeated = std::ranges::unique(changed_links_);
  changed_links_.erase(repeated.begin(), repeated.end());
  for (auto id : changed_links_)
    for (const auto& entry : links_[id].flows)
      if (flows_[entry.id].state.bottleneck == id)
        mark_affected(entry.id, now);
  changed_links_.clear();
  // Solve for these flows alone. That may make other flows' rates unfair, so
  // add those and solve again, until the set stops growing.
  for (size_t solved = 0; solved < affected_.size();) {
    solved = affected_.size();
    fill();
    for (auto id : touched_)
      mark_unfair_flows(id, now);
    touched_.clear();
  }
  // Derive the finish times from the new rates.
  for (auto id : affected_) {
    auto& state = flows_[id].state;
    state.updated = now;
    state.finish = now + bounded_duration(state.remaining / state.rate);
    if (!is_exact_ && affected_.size() > exact_flows_max)
      state.finish = rounded_finish(state.finish,
                                    bounded_duration(state.size / state.rate));
    state.finish = std::max(now, std::min(state.finish, latest_finish));
    finishes_.emplace(state.finish, id);
    flows_[id].is_affected = false;
  }
  affected_.clear();
}

void flow_model::mark_affected(flow_id id, duration now) {
  auto& target = flows_[id];
  if (std::exchange(target.is_affected, true))
    return;
  finishes_.erase({target.state.finish, id});
  target.state.remaining = remaining_at(target.state, now);
  target.state.updated = now;
  affected_.push_back(id);
}

void flow_model::fill() {
  for (auto id : affected_) {
    auto& target = flows_[id];
    target.is_fixed = false;
    if (target.state.max_rate != unlimited || target.route.empty())
      limits_.push_back({target.state.max_rate, false, id});
    for (auto crossed : target.route)
      touch(crossed);
  }
  // Raise all rates together. Each time the lowest limit is reached, fix the
  // flows that it applies to.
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
    // The entry may be stale: flows that were fixed at lower rates have left
    // more capacity to the remaining ones. Requeue the link at its new share.
    if (auto share = own.residual / own.open_weight; share > next.rate) {
      limits_.push_back({share, true, next.index});
      std::ranges::push_heap(limits_, std::greater{});
      continue;
    }
    for (const auto& entry : own.flows)
      if (flows_[entry.id].is_affected)
        fix_rate(flows_[entry.id], next.rate, next.index);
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
  for (const auto& entry : own.flows) {
    if (flows_[entry.id].is_affected) {
      own.open_weight += entry.weight;
      ++own.open_flows;
    } else {
      own.residual -= entry.weight * flows_[entry.id].state.rate;
    }
  }
  limits_.push_back({std::max(0.0, own.residual) / own.open_weight, true, id});
}

void flow_model::fix_rate(flow& target, double rate, link_id bottleneck) {
  if (std::exchange(target.is_fixed, true))
    return;
  target.state.rate = rate;
  target.state.bottleneck = bottleneck;
  for (auto crossed : target.route) {
    auto& own = links_[crossed];
    own.residual -= target.state.weight * rate;
    own.open_weight -= target.state.weight;
    --own.open_flows;
  }
}

void flow_model::mark_unfair_flows(link_id id, duration now) {
  auto& own = links_[id];
  own.is_touched = false;
  double highest = 0;
  double lowest_limited = unlimited;
  for (const auto& entry : own.flows) {
    const auto& state = flows_[entry.id].state;
    highest = std::max(highest, state.rate);
    if (state.bottleneck == id)
      lowest_limited = std::min(lowest_limited, state.rate);
  }
  // Max-min fairness requires that a flow's bottleneck link is saturated, and
  // that no flow on it is faster.
  auto has_slack = own.residual > fairness_tolerance * own.capacity;
  for (const auto& entry : own.flows) {
    const auto& state = flows_[entry.id].state;
    auto gets_too_much = state.rate > lowest_limited * (1 + fairness_tolerance);
    auto gets_too_little
      = state.bottleneck == id
        && (has_slack || highest > state.rate * (1 + fairness_tolerance));
    if (gets_too_much || gets_too_little)
      mark_affected(entry.id, now);
  }
}

void flow_model::visit_state(state_visitor& visitor) {
  // The capacities come from the scenario, and a device table has one for each
  // client. Store any limited one as 1, so that the list compresses to nothing.
  auto own = std::exchange(links_, {});
  std::vector<double> capacities;
  for (const auto& old : own)
    capacities.push_back(old.capacity == unlimited ? unlimited : 1);
  visit_records(visitor, "capacities", capacities);
  own.resize(capacities.size());
  for (link_id id = 0; auto stored : capacities) {
    check_network_state(stored > 0);
    auto known = own[id++].capacity;
    auto is_limited_in_both = stored != unlimited && known != unlimited;
    links_.push_back({.capacity = is_limited_in_both ? known : stored});
  }
  // A flow that is not running is stored with a rate of 0.
  std::vector<progress> states;
  std::vector<std::vector<link_id>> routes;
  for (auto& old : std::exchange(flows_, {})) {
    states.push_back(old.is_running ? old.state : progress{});
    routes.push_back(old.is_running ? old.route : std::vector<link_id>{});
  }
  visit_records(visitor, "progress", states);
  routes.resize(states.size());
  visit_routes(visitor, "routes", routes);
  flows_.resize(states.size());
  finishes_.clear();
  for (flow_id id = 0; id < states.size(); ++id) {
    const auto& state = states[id];
    if (state.rate == 0)
      continue;
    check_network_state(
      state.rate > 0 && state.max_rate > 0 && state.remaining >= 0
      && state.weight > 0 && state.size >= 0
      && std::isfinite(state.size + state.remaining + state.weight));
    add(id, routes[id], state);
    finishes_.emplace(state.finish, id);
  }
}

void flow_model::visit_routes(state_visitor& visitor, std::string_view name,
                              std::vector<std::vector<link_id>>& routes) const {
  struct record {
    size_t route = 0;
    link_id crossed = 0;
  };
  std::vector<record> records;
  for (size_t i = 0; i < routes.size(); ++i)
    for (auto crossed : std::exchange(routes[i], {}))
      records.push_back({i, crossed});
  visit_records(visitor, name, records);
  for (auto [i, crossed] : records) {
    check_network_state(i < routes.size() && crossed < links_.size()
                        && capacity(crossed) != unlimited
                        && !std::ranges::contains(routes[i], crossed));
    routes[i].push_back(crossed);
  }
}

} // namespace caps
