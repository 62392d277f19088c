#include "runtime/cluster/control/host_budget.hpp"

#include "runtime/cluster/control/host_policy.hpp"
#include "runtime/engine/accountant.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <thread>

#include <fcntl.h>
#include <sys/file.h>

namespace caps {

namespace {

/// Waits up to 10 s for an earlier process, which might still be spending.
unique_fd lock_ledger(const std::filesystem::path& folder) {
  std::error_code ignored; // opening reports the problem
  std::filesystem::create_directories(folder, ignored);
  unique_fd result{::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
  for (auto attempts = 100;
       !result || ::flock(result.get(), LOCK_EX | LOCK_NB) != 0;) {
    if (errno != EWOULDBLOCK || --attempts == 0)
      throw error(fmt::format("{}: cannot lock the privacy ledger: {}",
                              folder.string(),
                              errno == EWOULDBLOCK ? "another run is using it"
                                                   : std::strerror(errno)));
    std::this_thread::sleep_for(std::chrono::milliseconds{100});
  }
  return result;
}

} // namespace

unique_fd apply_host_budget(run_plan& plan, const launch_spec& spec) {
  const auto& policy = spec.policy;
  if (policy.max_epsilon == 0)
    return {};
  if (plan.training.privacy->mode == privacy_mode::gradients
      && plan.data.train->shape().vocabulary > 0 && policy.scenario.empty())
    throw policy_refusal(
      "data.name: any file can be read as text, which splits a record into "
      "many samples; the host's owner must approve that with join --scenario");
  auto lock = lock_ledger(policy.ledger_folder);
  auto privacy = *plan.training.privacy;
  privacy.ledger_folder = policy.ledger_folder;
  std::vector<node_mechanism*> mechanisms;
  std::vector<privacy_event> remaining;
  std::vector<int64_t> totals;
  for (auto id : spec.placement.nodes_of(spec.process)) {
    auto& own = privacy.nodes.at(static_cast<size_t>(id));
    if (own.noise_multiplier == 0)
      continue;
    auto taken = read_ledger(privacy, id);
    auto total = std::max(taken, std::min(own.planned_steps, own.max_steps));
    mechanisms.push_back(&own);
    remaining.push_back(event_of(privacy, id, total - taken));
    totals.push_back(total);
  }
  accountant accounts{plan.scenario.privacy.accountant, policy.delta};
  auto events = read_all_ledgers(policy.ledger_folder);
  auto spare = accounts.spare_steps(policy.max_epsilon, remaining, events);
  if (!spare) {
    auto spent = accounts.epsilon(events);
    events.insert(events.end(), remaining.begin(), remaining.end());
    throw policy_refusal(fmt::format(
      "privacy: the run would raise this host's epsilon from {:.4g} to {:.4g} "
      "at delta {}, but its limit is {}; add noise, or take fewer steps",
      spent, accounts.epsilon(events), policy.delta, policy.max_epsilon));
  }
  for (size_t i = 0; i < mechanisms.size(); ++i)
    mechanisms[i]->max_steps
      = std::min(mechanisms[i]->max_steps, totals[i] + *spare);
  plan.training.privacy = std::make_shared<privacy_config>(std::move(privacy));
  return lock;
}

} // namespace caps
