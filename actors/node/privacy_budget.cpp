// Enforces a node's differential privacy budget. Before each noised gradient,
// aggregate or upload, the node calls `spend`.
//
// A run on the real clock enters the step in ledger files: that of the run, and
// that of the host if it has a budget of its own. Its randomness is secret. A
// simulation only counts the steps, and derives the randomness from the seed.
// An event is a number of steps with one noise multiplier and sampling rate.

#include "actors/node/privacy_budget.hpp"

#include "messages/base/errors.hpp"
#include "models/tensor/state_values.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace caps {

privacy_budget::privacy_budget(std::shared_ptr<const privacy_config> config,
                               uint64_t seed, node_id id)
  : config_(std::move(config)), seed_(seed), id_(id),
    accounts_{{&config_->run}} {
  if (config_->host)
    accounts_.push_back({&*config_->host});
}

std::vector<privacy_event>
privacy_budget::events_in(const privacy_scope& scope) const {
  if (config_->is_simulated())
    return {config_->event_of(id_, simulated_steps_)};
  return privacy_ledger::read(scope.ledger).events_of(scope.account_of(id_));
}

std::vector<privacy_event> privacy_budget::events() const {
  std::vector result{config_->event_of(id_, /*steps=*/0)};
  for (const auto& event : events_in(config_->run))
    add_steps(result, event);
  return result;
}

bool privacy_budget::affords_step(account& own,
                                  std::vector<privacy_event> events) const {
  add_steps(events, config_->event_of(id_, /*steps=*/1));
  auto is_covered = [&](const privacy_event& event) {
    return event.steps <= steps_of(own.affordable, event);
  };
  // Without `spare_steps`, the account has no limit.
  if (!own.scope->spare_steps || std::ranges::all_of(events, is_covered))
    return true;
  // The cached allowance is used up. Ask the accountant how many more steps
  // fit, and cache the answer.
  auto spare = own.scope->spare_steps(events);
  if (!spare)
    return false;
  for (auto& event : events)
    event.steps += *spare;
  own.affordable = std::move(events);
  return true;
}

bool privacy_budget::is_spent() {
  return std::ranges::any_of(accounts_, [this](account& own) {
    return own.scope->spare_steps && !affords_step(own, events_in(*own.scope));
  });
}

/// Records one step if the account can afford it. Checks again under the
/// ledger's lock, because other nodes and runs share the ledger.
bool privacy_budget::enter_step(account& own) const {
  auto is_entered = false;
  privacy_ledger::update(own.scope->ledger, [&](privacy_ledger& ledger) {
    auto name = own.scope->account_of(id_);
    if (!ledger.accounts.contains(name))
      throw data_error(fmt::format("{}: the privacy ledger has lost the steps "
                                   "of node {}; restore it from a backup",
                                   own.scope->ledger.string(), id_));
    is_entered = affords_step(own, ledger.events_of(name));
    if (is_entered)
      add_steps(ledger.accounts[name], config_->event_of(id_, /*steps=*/1));
  });
  return is_entered;
}

std::optional<private_random> privacy_budget::spend() {
  if (!config_->adds_noise(id_))
    throw error("[privacy] has no noise for this node, so it releases nothing");
  // Check all accounts first, so that none is charged for a step that another
  // account cannot afford.
  if (is_spent())
    return std::nullopt;
  if (config_->is_simulated())
    return random("noise", simulated_steps_++);
  for (auto& own : accounts_)
    if (!enter_step(own))
      return std::nullopt;
  return private_random{};
}

private_random privacy_budget::random(std::string_view purpose,
                                      int64_t index) const {
  if (!config_->is_simulated())
    return {};
  return private_random{
    derive_seed(seed_, id_, fmt::format("private {} {}", purpose, index))};
}

void privacy_budget::visit_state(state_visitor& visitor) {
  visit_value(visitor, "privacy_steps", simulated_steps_);
}

} // namespace caps
