#pragma once

#include "actors/node/privacy_config.hpp"
#include "messages/types.hpp"
#include "models/training/gaussian_mechanism.hpp"

#include <memory>
#include <optional>
#include <string_view>

namespace caps {

class state_visitor;

/// Counts a node's privacy steps, and hands out their randomness while the
/// budget lasts. The count survives crashes of the node.
class privacy_budget {
public:
  /// @param seed used only by a simulation
  privacy_budget(std::shared_ptr<const privacy_config> config, uint64_t seed,
                 node_id id)
    : config_(std::move(config)), seed_(seed), id_(id) {}

  const privacy_config& config() const noexcept { return *config_; }

  const node_mechanism& mechanism() const {
    return config_->nodes.at(static_cast<size_t>(id_));
  }

  /// Privacy steps so far, including those whose result was discarded.
  /// @throws data_error if the ledger is corrupt
  int64_t steps();

  bool is_spent() { return steps() >= mechanism().max_steps; }

  /// Counts one step and returns its randomness. Empty if the budget is spent:
  /// the caller must then release nothing that depends on the data.
  /// @throws error if the ledger cannot be read or written
  std::optional<private_random> spend();

  /// Returns further secret randomness, for the `index`-th use of `purpose`.
  private_random random(std::string_view purpose, int64_t index) const;

  /// A restored count is at least that of the ledger.
  void visit_state(state_visitor& visitor);

private:
  std::shared_ptr<const privacy_config> config_;
  uint64_t seed_;
  node_id id_;
  int64_t steps_ = 0;
  bool has_read_ledger_ = false;
};

} // namespace caps
