#include "actors/node/privacy_budget.hpp"

#include "actors/node/privacy_ledger.hpp"
#include "models/tensor/state_values.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace caps {

int64_t privacy_budget::steps() {
  if (!config_->is_simulated() && !has_read_ledger_) {
    steps_ = std::max(steps_, read_ledger(*config_, id_));
    has_read_ledger_ = true;
  }
  return steps_;
}

std::optional<private_random> privacy_budget::spend() {
  if (is_spent())
    return std::nullopt;
  if (!config_->is_simulated())
    write_ledger(*config_, id_, steps_ + 1);
  return random("noise", steps_++);
}

private_random privacy_budget::random(std::string_view purpose,
                                      int64_t index) const {
  if (!config_->is_simulated())
    return {};
  return private_random{
    derive_seed(seed_, id_, fmt::format("private {} {}", purpose, index))};
}

void privacy_budget::visit_state(state_visitor& visitor) {
  steps_ = steps();
  visit_value(visitor, "privacy_steps", steps_);
  has_read_ledger_ = false;
}

} // namespace caps
