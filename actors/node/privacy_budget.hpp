#pragma once

#include "actors/node/privacy_config.hpp"
#include "messages/types.hpp"
#include "models/training/gaussian_mechanism.hpp"

#include <memory>
#include <optional>
#include <string_view>
#include <vector>

namespace caps {

class state_visitor;

/// Enforces a node's differential privacy budget. Before each noised gradient,
/// aggregate or upload, the node calls `spend`, which records the step in the
/// ledgers and returns the randomness for its noise.
///
/// A ledger is a file that counts the noised steps; the accountant converts
/// such counts to epsilon. A simulation has no ledgers, and draws its noise
/// from the seed instead of a secret source.
///
/// The decision depends only on the ledgers and the noise parameters. The
/// functions throw `error` if a ledger or the accountant fails.
class privacy_budget {
public:
  /// @param seed used only by a simulation
  privacy_budget(std::shared_ptr<const privacy_config> config, uint64_t seed,
                 node_id id);

  const privacy_config& config() const noexcept { return *config_; }

  const node_mechanism& mechanism() const {
    return config_->nodes.at(static_cast<size_t>(id_));
  }

  /// Returns the privacy steps that the run's ledger charges to the node's
  /// data, including steps whose result was discarded. The node's own mechanism
  /// comes first.
  std::vector<privacy_event> events() const;

  /// Whether one more step would exceed a limit.
  bool is_spent();

  /// Enters one step in all ledgers, and returns its randomness. Empty if the
  /// budget is spent: the caller must then release nothing that depends on the
  /// data.
  /// @throws error if the node has no noise
  std::optional<private_random> spend();

  /// Returns the randomness for a step that `spend` has entered last.
  /// @param unused how many earlier steps have drawn none
  private_random noise_of_last_step(int64_t unused) const {
    return random("noise", simulated_steps_ - 1 - unused);
  }

  /// Returns further secret randomness, for the `index`-th use of `purpose`.
  private_random random(std::string_view purpose, int64_t index) const;

  /// Saves or restores the step count of a simulation. Ledgers are not part of
  /// snapshots, so restoring never refunds a real budget.
  void visit_state(state_visitor& visitor);

private:
  struct account {
    const privacy_scope* scope;
    /// Steps that are known to be within the limit, so that few steps need the
    /// accountant.
    std::vector<privacy_event> affordable{};
  };

  std::vector<privacy_event> events_in(const privacy_scope& scope) const;
  bool affords_step(account& own, std::vector<privacy_event> events) const;
  bool enter_step(account& own) const;

  std::shared_ptr<const privacy_config> config_;
  uint64_t seed_;
  node_id id_;
  std::vector<account> accounts_;
  int64_t simulated_steps_ = 0;
};

/// Whether a run has client-level privacy.
/// @param budget the privacy budget of any node; null without [privacy]
inline bool protects_clients(const privacy_budget* budget) noexcept {
  return budget != nullptr && budget->config().mode != privacy_mode::gradients;
}

/// Whether a run snapshot may hold only what the server has released, as under
/// client-level privacy on the real clock.
inline bool saves_only_released(const privacy_budget* budget) noexcept {
  return protects_clients(budget) && !budget->config().is_simulated();
}

/// See `privacy_config::awaits_all_clients`.
inline bool awaits_all_clients(const privacy_budget* budget) noexcept {
  return budget != nullptr && budget->config().awaits_all_clients;
}

} // namespace caps
