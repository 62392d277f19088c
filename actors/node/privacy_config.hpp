#pragma once

#include "actors/node/privacy_ledger.hpp"

#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace caps {

/// Where a run clips and adds noise.
enum class privacy_mode : uint8_t {
  /// DP-SGD: every node with data, in each gradient. Protects a sample.
  gradients,
  /// DP-FedAvg: the server, in each round. Protects a client.
  server,
  /// Local DP: each client, in its uploads. Protects a client.
  clients,
};

/// A node's subsampled Gaussian mechanism. One privacy step is one use of it: a
/// gradient, an aggregate or an upload.
struct node_mechanism {
  /// Standard deviation of the noise over the clipping norm; 0 if the node adds
  /// none.
  double noise_multiplier = 0;
  /// Probability that a protected sample or client is part of a step.
  double sampling_rate = 1;
  /// Privacy steps of the whole run, if the node takes part in all rounds. Only
  /// a forecast: no guarantee rests on it.
  int64_t planned_steps = 0;
};

/// Adaptive clipping (Andrew et al. 2021, algorithm 1).
struct adaptive_clipping {
  /// Fraction of the updates that should need no clipping; 0 disables it.
  double quantile = 0;
  double learning_rate = 0.2;
  /// Standard deviation of the noise on their count.
  double count_noise = 0;
};

/// A limit on epsilon. Returns how many steps can be added to each event before
/// their composition exceeds it; empty if it already does. Thread-safe.
using epsilon_limit
  = std::function<std::optional<int64_t>(const std::vector<privacy_event>&)>;

/// A ledger in which nodes count their steps, and the limit on them.
struct privacy_scope {
  /// The file that counts the steps. Empty in a simulation, which draws its
  /// noise from the seed.
  std::filesystem::path ledger{};
  /// Identifies how the run divides the data among its nodes. Nodes with
  /// disjoint data count their steps separately. If it is empty, all nodes may
  /// have the same data, so their steps add up in one account.
  std::string partition{};
  /// Null without a limit.
  epsilon_limit spare_steps{};

  ledger_account account_of(node_id node) const {
    return partition.empty() ? ledger_account{"all", no_node}
                             : ledger_account{partition, node};
  }
};

/// The differential privacy settings of a run, derived from [privacy]. Each
/// node's `privacy_budget` enforces them.
struct privacy_config {
  privacy_mode mode = privacy_mode::gradients;
  /// Whether every sampled client must be in the noised sum, as noise at the
  /// server requires. It is false for a stored run that breaks this rule, so
  /// that the run can be replayed; see client_independence.hpp.
  bool awaits_all_clients = false;
  /// Limit on the L2 norm of a sample's gradient or of a client's update.
  double clip_norm = 1;
  adaptive_clipping adaptive{};
  /// Probability that the server samples a client, unless the mode is
  /// `gradients`.
  double client_rate = 1;
  /// The privacy mechanism of each node, indexed by node id.
  std::vector<node_mechanism> nodes{};
  /// The scenario's ledger and budget.
  privacy_scope run{};
  /// The ledger and budget of `join --max-epsilon`, which cover all runs and
  /// nodes of a host.
  std::optional<privacy_scope> host{};

  bool is_simulated() const noexcept { return run.ledger.empty(); }

  bool adds_noise(node_id node) const {
    return event_of(node, 0).noise_multiplier > 0;
  }

  /// Returns `steps` privacy steps of a node as an event.
  privacy_event event_of(node_id node, int64_t steps) const {
    const auto& own = nodes.at(static_cast<size_t>(node));
    return {own.noise_multiplier / sensitivity(), own.sampling_rate, steps};
  }

  /// How much one protected sample or client can change a released value, in
  /// multiples of the clipping norm. Adding or removing it gives 1. Under local
  /// DP the server sees who uploads, so one update is replaced by another,
  /// which gives 2.
  double sensitivity() const noexcept {
    return mode == privacy_mode::clients ? 2 : 1;
  }
};

} // namespace caps
