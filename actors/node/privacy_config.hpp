#pragma once

#include <cstdint>
#include <filesystem>
#include <limits>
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
  /// Privacy steps of the whole run, if the node takes part in all rounds.
  int64_t planned_steps = 0;
  /// Privacy steps that its budget allows.
  int64_t max_steps = std::numeric_limits<int64_t>::max();
};

/// Adaptive clipping (Andrew et al. 2021, algorithm 1).
struct adaptive_clipping {
  /// Fraction of the updates that should need no clipping; 0 disables it.
  double quantile = 0;
  double learning_rate = 0.2;
  /// Standard deviation of the noise on their count.
  double count_noise = 0;
};

/// The differential privacy of a run.
struct privacy_config {
  privacy_mode mode = privacy_mode::gradients;
  /// Limit on the L2 norm of a sample's gradient or of a client's update.
  double clip_norm = 1;
  adaptive_clipping adaptive{};
  /// Probability that the server samples a client, unless the mode is
  /// `gradients`.
  double client_rate = 1;
  /// By node id.
  std::vector<node_mechanism> nodes{};
  /// The run's name in `ledger_folder`. If empty, the run is a simulation: it
  /// keeps no ledger, and draws its noise from the seed.
  std::string ledger{};
  std::filesystem::path ledger_folder{};

  bool is_simulated() const noexcept { return ledger.empty(); }

  /// The sensitivity in clipping norms. A sample or client is added or removed,
  /// unless the server sees who uploads: then its update is replaced.
  double sensitivity() const noexcept {
    return mode == privacy_mode::clients ? 2 : 1;
  }
};

} // namespace caps
