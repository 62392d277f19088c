#include "runtime/reporting/outputs/privacy_report.hpp"

#include "runtime/engine/privacy_plan.hpp"
#include "runtime/os/python_command.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <cmath>

namespace caps {

privacy_report::privacy_report(const run_plan& plan, run_observer& next)
  : plan_(plan), config_(*plan.training.privacy), next_(next),
    accountant_(accountant_of(plan.scenario)) {
  try {
    accountant_.epsilon({});
  } catch (const missing_python_error& e) {
    warning_ = fmt::format("epsilon was not computed, but summary.json has "
                           "what an accountant needs: {}",
                           e.what());
  }
}

void privacy_report::add(step_counts& counts, node_id node,
                         int64_t steps) const {
  auto event = event_of(config_, node, steps);
  if (event.noise_multiplier == 0)
    return;
  // Nodes with the same sampling rate have the same noise.
  auto& largest = counts.try_emplace(event.sampling_rate, event).first->second;
  largest.steps = std::max(largest.steps, steps);
}

/// A node that has sent no final report may have taken all of its steps.
privacy_report::step_counts privacy_report::final_counts() const {
  std::lock_guard lock{mutex_};
  auto result = counts_;
  for (node_id id = 0; const auto& own : config_.nodes) {
    if (!finished_.contains(id) && own.noise_multiplier > 0) {
      add(result, id, std::min(own.planned_steps, own.max_steps));
      if (!config_.is_simulated()) // if it ran on this machine
        add(result, id, read_ledger(config_, id));
    }
    ++id;
  }
  return result;
}

/// The nodes' data are disjoint, so their budgets do not add up.
std::optional<double>
privacy_report::largest_epsilon(const step_counts& counts) const {
  if (!warning_.empty())
    return std::nullopt;
  double result = 0;
  for (const auto& [rate, event] : counts)
    result = std::max(result, accountant_.epsilon({event}));
  return result;
}

/// A node that adds noise has its own epsilon, and a server that of the run.
metrics_row privacy_report::with_epsilon(metrics_row row) {
  step_counts counts;
  std::lock_guard lock{mutex_};
  if (auto steps = row.privacy.get(privacy_steps_metric)) {
    add(counts, row.node, std::llround(*steps));
    add(counts_, row.node, std::llround(*steps));
  } else if (row.node >= plan_.scenario.nodes) {
    counts = counts_;
    // Unlike clients, workers report a position after their server does.
    auto done = static_cast<double>(row.position)
                / static_cast<double>(plan_.training.length());
    for (node_id id = 0; !plan_.training.has_idle_nodes && id < row.node;
         ++id) {
      const auto& own = config_.nodes[static_cast<size_t>(id)];
      auto due = std::llround(done * static_cast<double>(own.planned_steps));
      add(counts, id, std::min<int64_t>(due, own.max_steps));
    }
  } else {
    return row;
  }
  row.privacy.set(epsilon_metric, largest_epsilon(counts));
  return row;
}

bool privacy_report::reveals_sampling(const run_event& event) const {
  auto is_client = [&](node_id node) { return node < plan_.scenario.nodes; };
  auto result = false;
  match(
    event, [&](const metrics_row& x) { result = is_client(x.node); },
    [&](const step_progress& x) { result = is_client(x.node); },
    [&](const edge_row&) { result = true; },
    [&](const link_report&) { result = true; });
  return result;
}

void privacy_report::notify(const run_event& event) {
  auto is_secret
    = config_.mode == privacy_mode::server && !config_.is_simulated();
  if (is_secret && reveals_sampling(event))
    return;
  if (const auto* spent = std::get_if<privacy_spent>(&event)) {
    std::lock_guard lock{mutex_};
    add(counts_, spent->node, spent->steps);
    if (spent->is_final)
      finished_.insert(spent->node);
  } else if (const auto* row = std::get_if<metrics_row>(&event)) {
    auto result = with_epsilon(*row);
    if (is_secret) // these count the sampled clients
      result.bytes_sent = result.messages_sent = result.train_samples = 0;
    next_.notify(result);
  } else {
    next_.notify(event);
  }
}

json_object privacy_report::json() const {
  const auto& options = plan_.scenario.privacy;
  auto to_json = [](std::optional<double> epsilon) {
    return epsilon ? json_object(*epsilon) : json_object(nullptr);
  };
  auto counts = final_counts();
  auto mechanisms = json_object::array();
  for (const auto& [rate, event] : counts)
    mechanisms.push_back(
      {{"noise_multiplier", event.noise_multiplier * config_.sensitivity()},
       {"sensitivity", config_.sensitivity()},
       {"sampling_rate", rate},
       {"steps", event.steps},
       {"epsilon", to_json(largest_epsilon({{rate, event}}))}});
  return {{"level", options.level},
          {"epsilon", to_json(largest_epsilon(counts))},
          {"delta", options.delta},
          {"accountant", options.accountant},
          {"randomness", config_.is_simulated() ? "seed" : "system"},
          {"sampling", "poisson"},
          {"mechanisms", mechanisms}};
}

std::string privacy_report::text() const {
  const auto& options = plan_.scenario.privacy;
  auto counts = final_counts();
  auto epsilon = largest_epsilon(counts);
  double least = std::numeric_limits<double>::infinity(), most = 0;
  for (const auto& [rate, event] : counts) {
    least = std::min(least, event.noise_multiplier * config_.sensitivity());
    most = std::max(most, event.noise_multiplier * config_.sensitivity());
  }
  return fmt::format(
    "privacy of a {}: epsilon {} at delta {} ({}), noise multiplier "
    "{:.4g}{}\n{}",
    options.level, epsilon ? fmt::format("{:.4g}", *epsilon) : "not computed",
    options.delta, options.accountant, least,
    most > least ? fmt::format(" to {:.4g}", most) : "",
    config_.is_simulated()
      ? "this is a simulation: its noise follows from the seed, and protects "
        "nobody\n"
      : "noise and sampling came from the operating system, and were not "
        "recorded\n");
}

} // namespace caps
