// Computes the privacy budget (epsilon) that a differentially private run has
// spent. It adds epsilon to the rows of metrics on their way to the other
// outputs. A node's history lists its noisy steps by noise and sampling rate;
// the first entry has this run's settings. A ledger is a file in which a host
// keeps these counts across runs; a simulation has none.

#include "runtime/reporting/outputs/privacy_report.hpp"

#include "actors/node/privacy_budget.hpp"
#include "actors/observation/metric_columns.hpp"
#include "runtime/engine/planning/privacy_plan.hpp"
#include "runtime/os/python_command.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <cmath>
#include <utility>

namespace caps {

namespace {

bool lacks_steps(const std::vector<privacy_event>& events) {
  return steps_of(events, unknown_privacy_steps) > 0;
}

std::vector<privacy_event> events_in_local_ledger(const run_plan& plan,
                                                  node_id id) {
  return privacy_budget{plan.training.privacy, /*seed=*/0, id}.events();
}

} // namespace

privacy_report::privacy_report(const run_plan& plan, bool has_remote_hosts,
                               run_observer& next)
  : plan_(plan), config_(*plan.training.privacy),
    has_remote_hosts_(has_remote_hosts), next_(next),
    accountant_(accountant_of(plan.scenario)) {
  for (const auto& node : plan.nodes)
    if (config_.adds_noise(node.id))
      spent_[node.id] = {node.id, {config_.event_of(node.id, 0)}};
  try {
    accountant::start();
  } catch (const missing_python_error& e) {
    warning_ = fmt::format("epsilon was not computed, but summary.json has "
                           "what an accountant needs: {}",
                           e.what());
  }
}

/// Stores a node's latest report. The step counts in a ledger only grow, so a
/// report with fewer steps than the previous one comes from another ledger.
/// Such a report, or an invalid one, makes the node's epsilon unknown.
void privacy_report::add(privacy_spent report) {
  std::lock_guard lock{mutex_};
  auto known = spent_.find(report.node);
  if (known == spent_.end())
    return;
  auto& last = known->second;
  auto is_kept = [&](const privacy_event& event) {
    return steps_of(report.events, event) >= event.steps;
  };
  if (!report.events.empty()
      && std::ranges::all_of(report.events, &privacy_event::is_valid)
      && std::ranges::all_of(last.events, is_kept))
    last = std::move(report);
  else if (!lacks_steps(last.events))
    last.events.push_back(unknown_privacy_steps);
}

/// Handles the nodes that sent no final report, and so may have taken further
/// steps. Reads their ledgers if those are on this machine, and otherwise warns
/// that their epsilon is unknown.
void privacy_report::add_unreported_nodes() {
  std::vector<node_id> unknown;
  for (std::lock_guard lock{mutex_}; const auto& [id, last] : spent_) {
    if (!last.is_final) {
      history events;
      try {
        if (!config_.is_simulated() && !has_remote_hosts_)
          events = events_in_local_ledger(plan_, id);
      } catch (const error&) {
        // The warning below covers an unreadable ledger.
      }
      add({id, std::move(events), true});
    }
    if (lacks_steps(last.events))
      unknown.push_back(id);
  }
  for (auto id : unknown)
    next_.notify(node_event{
      {},
      0,
      fmt::format(
        "the epsilon of node {} is unknown, because it has not reported all of "
        "its steps; they are in the ledger '{}' of each host that ran it",
        id, plan_.scenario.privacy.ledger),
      event_severity::warning});
}

/// Returns the histories that can have the largest epsilon. Epsilon grows with
/// the steps, so of histories that differ only in the step count of their first
/// entry, the longest suffices.
std::vector<privacy_report::history> privacy_report::worst_histories() const {
  std::map<history, int64_t> most;
  for (std::lock_guard lock{mutex_}; const auto& [id, last] : spent_) {
    auto events = last.events;
    auto steps = std::exchange(events.front().steps, 0);
    most[events] = std::max(most[events], steps);
  }
  std::vector<history> result;
  for (const auto& [events, steps] : most)
    result.emplace_back(events).front().steps = steps;
  return result;
}

std::optional<double> privacy_report::epsilon_of(const history& events) const {
  if (!warning_.empty() || lacks_steps(events))
    return std::nullopt;
  return accountant_.epsilon(events);
}

/// Returns the epsilon of the whole run, or `nullopt` if any node's is unknown.
/// The nodes' data are disjoint, so it is the maximum of their epsilons and not
/// the sum (parallel composition).
std::optional<double> privacy_report::largest_epsilon() const {
  std::optional<double> result;
  for (const auto& events : worst_histories()) {
    auto epsilon = epsilon_of(events);
    if (!epsilon)
      return std::nullopt;
    result = std::max(result, epsilon);
  }
  return result;
}

/// Adds epsilon to a row. A node that adds noise gets its own epsilon. A server
/// gets the largest epsilon of any node, but only in a simulated federated run.
/// In other runs, its model may contain steps that are not reported yet.
metrics_row privacy_report::with_epsilon(metrics_row row) const {
  std::lock_guard lock{mutex_};
  metric_column epsilon{csv_columns::epsilon};
  auto steps = metric_column{csv_columns::privacy_steps}.get(row);
  if (auto last = spent_.find(row.node); steps && last != spent_.end()) {
    auto events = last->second.events;
    // Use the row's step count, because the node's last report may be newer.
    events.front().steps = std::llround(*steps);
    epsilon.set(row, epsilon_of(events));
  } else if (row.node >= plan_.scenario.nodes && config_.is_simulated()
             && plan_.training.has_idle_nodes) {
    epsilon.set(row, largest_epsilon());
  }
  return row;
}

void privacy_report::notify(const run_event& event) {
  if (const auto* spent = std::get_if<privacy_spent>(&event))
    return add(*spent);
  if (const auto* reported = std::get_if<metrics_row>(&event)) {
    // The nodes have withheld their own values. This covers the columns that
    // the evaluator has added since.
    auto row = with_epsilon(*reported);
    for (const auto& [column, value] : column_values(row))
      if (column.declaration->release == column_release::never)
        column.set(row, std::nullopt);
    return next_.notify(row);
  }
  if (std::holds_alternative<run_end>(event))
    add_unreported_nodes();
  next_.notify(event);
}

json_object privacy_report::json() const {
  const auto& options = plan_.scenario.privacy;
  auto describe = [&](const privacy_event& event) {
    return json_object{
      {"noise_multiplier", event.noise_multiplier * config_.sensitivity()},
      {"sensitivity", config_.sensitivity()},
      {"sampling_rate", event.sampling_rate},
      {"steps", event.steps}};
  };
  auto mechanisms = json_object::array();
  for (const auto& events : worst_histories()) {
    auto entry = describe(events.front());
    if (lacks_steps(events))
      entry["steps"] = nullptr;
    else
      for (const auto& earlier : std::span{events}.subspan(1))
        entry["composed_with"].push_back(describe(earlier));
    entry["epsilon"] = json_or_null(epsilon_of(events));
    mechanisms.push_back(std::move(entry));
  }
  return {{"level", options.level},
          {"epsilon", json_or_null(largest_epsilon())},
          {"delta", options.delta},
          {"accountant", options.accountant},
          {"randomness", config_.is_simulated() ? "seed" : "system"},
          {"sampling", "poisson"},
          {"mechanisms", mechanisms}};
}

std::string privacy_report::guarantee() const {
  const auto& options = plan_.scenario.privacy;
  auto epsilon = largest_epsilon();
  double least = std::numeric_limits<double>::infinity(), most = 0;
  auto has_earlier = false;
  for (const auto& events : worst_histories()) {
    auto noise = events.front().noise_multiplier * config_.sensitivity();
    least = std::min(least, noise);
    most = std::max(most, noise);
    has_earlier = has_earlier || events.size() > 1;
  }
  return fmt::format(
    "privacy of a {}: epsilon {} at delta {} ({}), noise multiplier {:.4g}{}{}",
    options.level,
    epsilon            ? fmt::format("{:.4g}", *epsilon)
    : warning_.empty() ? "unknown"
                       : "not computed",
    options.delta, options.accountant, least,
    most > least ? fmt::format(" to {:.4g}", most) : "",
    epsilon && has_earlier ? ", with the earlier runs in its ledger" : "");
}

std::string privacy_report::forecast() {
  if (const auto& options = plan_.scenario.privacy;
      plan_.training.times.has_duration() && options.max_epsilon == 0)
    return fmt::format("privacy of a {}: epsilon depends on the steps taken in "
                       "training.duration; privacy.max_epsilon limits it",
                       options.level);
  for (auto& [id, last] : spent_) {
    last.events = events_in_local_ledger(plan_, id);
    last.events.front().steps
      += config_.nodes[static_cast<size_t>(id)].planned_steps;
  }
  return guarantee();
}

std::string privacy_report::text() const {
  return guarantee()
         + (config_.is_simulated()
              ? "\nthis is a simulation: its noise follows from the seed, and "
                "protects nobody\n"
              : "\nnoise and sampling came from the operating system, and were "
                "not recorded\n");
}

} // namespace caps
