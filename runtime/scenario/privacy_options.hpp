#pragma once

#include "messages/base/options.hpp"

#include <string>

namespace caps {

/// The settings for differential privacy, from the table [privacy]. `describe`
/// documents each key, and scenarios/privacy.md explains the guarantees.
struct privacy_options {
  /// "none", "sample" or "client".
  std::string level = "none";
  /// For these three, 0 stands for unset.
  double noise_multiplier = 0;
  double target_epsilon = 0;
  double max_epsilon = 0;
  double delta = 1e-5;
  /// "rdp" or "pld".
  std::string accountant = "rdp";
  double clip_norm = 1;
  /// "server" or "clients".
  std::string noise_at = "server";
  double clip_quantile = 0;
  double clip_lr = 0.2;
  double clip_count_noise = 0;
  std::string ledger;

  bool is_enabled() const { return level != "none"; }

  /// The epsilon that no node may exceed; 0 for none.
  double budget() const {
    return target_epsilon > 0 ? target_epsilon : max_epsilon;
  }

  void describe(option_visitor& visitor);
};

} // namespace caps
