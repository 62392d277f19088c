// A privacy ledger is a file that counts the noised steps of each node across
// real-clock runs, so that resuming or repeating a run cannot reset its
// epsilon. These functions choose a run's ledger, and check before training
// that its differential-privacy budget is not spent. `continues` means that the
// run was resumed or the process restarted. `spare_steps` is set only with a
// budget, and returns nothing for steps that exceed it.

#include "runtime/engine/planning/privacy_ledgers.hpp"

#include "actors/node/privacy_budget.hpp"
#include "messages/base/checksums.hpp"
#include "messages/base/files.hpp"
#include "runtime/engine/planning/privacy_plan.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <iterator>

namespace caps {

namespace {

/// Names the kind of guarantee. The epsilons of two runs can be combined only
/// if both protect the same unit (a sample or a client) from the same observer.
std::string guarantee_prefix(const privacy_options& options) {
  return (options.level == "client" ? options.noise_at : options.level) + "-";
}

/// Names the data partition in the ledger. The name is a digest of the settings
/// that decide which samples a node has, but not of the samples' values.
std::string partition_name(const scenario& scenario,
                           const shards& node_shards) {
  auto digest
    = hash_ranges(std::array{scenario.task.python.empty() ? 0 : scenario.seed},
                  scenario.data_name(), scenario.node_path,
                  entry_point_name(scenario.task.python),
                  scenario.task.digest.text(), scenario.task.arguments);
  for (const auto& shard : node_shards)
    digest = hash_ranges(std::array{digest}, shard);
  return guarantee_prefix(scenario.privacy) + checksum_text(digest);
}

/// Throws `input_error` if the ledger has steps that cannot be combined with
/// this run's. If earlier steps used another data partition, a sample may have
/// been on any node, so it is charged the steps of the busiest one. That
/// requires the steps of all nodes to be in this ledger. It is also no bound at
/// the level "client", because a client's samples may have been on several
/// nodes.
void check_composable(const run_plan& plan, const privacy_ledger& ledger) {
  const auto& options = plan.scenario.privacy;
  const auto& privacy = *plan.training.privacy;
  auto has_all_nodes = std::ranges::all_of(plan.nodes, [&](const auto& node) {
    return !privacy.adds_noise(node.id)
           || ledger.accounts.contains(privacy.run.account_of(node.id));
  });
  auto refuse = [&](std::string_view difference) {
    throw input_error(fmt::format(
      "privacy.ledger: '{}' has steps that cannot be composed with this run's; "
      "keep {} as they were",
      options.ledger, difference));
  };
  for (const auto& [account, events] : ledger.accounts) {
    if (account.partition == privacy.run.partition
        || std::ranges::max(events, {}, &privacy_event::steps).steps == 0)
      continue;
    if (!account.partition.starts_with(guarantee_prefix(options)))
      refuse("privacy.level and privacy.noise_at");
    if (options.level == "client" || !has_all_nodes)
      refuse("the nodes, the data or task, the partition and the seed");
  }
}

/// Throws `input_error` if a node cannot afford its next step. A resumed run
/// need not afford one: it may have spent its budget, and still has to finish.
void check_budget_left(const run_plan& plan, const privacy_ledger& ledger,
                       node_id id, bool continues) {
  const auto& privacy = *plan.training.privacy;
  const auto& run = privacy.run;
  auto spent = ledger.events_of(run.account_of(id));
  auto next = spent;
  add_steps(next, privacy.event_of(id, continues ? 0 : 1));
  if (!run.spare_steps || run.spare_steps(next))
    return;
  if (steps_of(spent, unknown_privacy_steps) > 0)
    throw input_error(fmt::format(
      "{}: lacks earlier steps of node {}, so its budget cannot be enforced; "
      "copy this ledger from the host that ran the node",
      run.ledger.string(), id));
  auto accounts = accountant_of(plan.scenario);
  throw input_error(fmt::format(
    "privacy.ledger: node {} has spent epsilon {:.4g} in '{}', and its next "
    "step would raise that to {:.4g}, beyond the budget; set a larger "
    "privacy.noise_multiplier with privacy.max_epsilon, or raise the budget",
    id, accounts.epsilon(spent), plan.scenario.privacy.ledger,
    accounts.epsilon(next)));
}

} // namespace

privacy_scope run_privacy_scope(const scenario& scenario,
                                const shards& node_shards) {
  const auto& options = scenario.privacy;
  privacy_scope result;
  if (options.budget() > 0)
    result.spare_steps = accountant_of(scenario).limit(options.budget());
  if (scenario.clock != "real")
    return result;
  result.partition = partition_name(scenario, node_shards);
  result.ledger = state_folder() / "privacy" / (options.ledger + ".ledger");
  if (result.ledger.is_relative())
    throw input_error("privacy.ledger: needs a directory; set HOME or "
                      "XDG_STATE_HOME");
  return result;
}

void open_privacy_ledgers(const run_plan& plan, std::span<const node_id> nodes,
                          bool continues) {
  const auto& privacy = plan.training.privacy;
  if (!has_privacy_ledger(plan))
    return;
  std::vector<node_id> noising;
  std::ranges::copy_if(nodes, std::back_inserter(noising),
                       [&](node_id id) { return privacy->adds_noise(id); });
  if (noising.empty())
    return;
  if (privacy->run.spare_steps) // its start must not delay a step
    accountant::start();
  privacy_ledger::update(privacy->run.ledger, [&](privacy_ledger& ledger) {
    for (auto id : noising) {
      auto& own = ledger.accounts[privacy->run.account_of(id)];
      // A node that has run before without an account here took steps
      // elsewhere, so its epsilon is unknown.
      if (continues && own.empty())
        add_steps(own, unknown_privacy_steps);
      add_steps(own, privacy->event_of(id, 0));
    }
    check_composable(plan, ledger);
    for (auto id : noising)
      check_budget_left(plan, ledger, id, continues);
  });
  // A host with a budget of its own (`join --max-epsilon`) has a second ledger.
  if (const auto& host = privacy->host)
    privacy_ledger::update(host->ledger, [&](privacy_ledger& ledger) {
      for (auto id : noising)
        add_steps(ledger.accounts[host->account_of(id)],
                  privacy->event_of(id, 0));
    });
}

bool has_privacy_ledger(const run_plan& plan) {
  return plan.training.privacy != nullptr
         && !plan.training.privacy->is_simulated();
}

void check_private_resume(const run_plan& plan, const private_resume& how,
                          const std::filesystem::path& recording) {
  if (!has_privacy_ledger(plan))
    return;
  auto has_steps = how.has_remote_hosts;
  auto is_spent = false;
  for (const auto& node : plan.nodes) {
    if (!plan.training.privacy->adds_noise(node.id))
      continue;
    privacy_budget budget{plan.training.privacy, /*seed=*/0, node.id};
    has_steps
      = has_steps
        || std::ranges::max(budget.events(), {}, &privacy_event::steps).steps
             > 0;
    is_spent = is_spent || (how.extends && budget.is_spent());
  }
  if (how.has_snapshot ? is_spent : has_steps)
    throw input_error(fmt::format(
      "{}: has no run snapshot of its latest model, so resume would train that "
      "again with the rest of the privacy budget; start a new run with "
      "model.init_from and privacy.ledger = \"{}\", or pass --from-start",
      recording.string(), plan.scenario.privacy.ledger));
}

} // namespace caps
