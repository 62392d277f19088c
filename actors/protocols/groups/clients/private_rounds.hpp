#pragma once

#include "actors/node/privacy_budget.hpp"
#include "actors/protocols/core/continuation.hpp"
#include "actors/protocols/core/named_values.hpp"

#include <vector>

// Client-level differential privacy for `client_group` and `client_model`:
// DP-FedAvg (McMahan et al. 2018, with flat clipping and the fixed denominator)
// and adaptive clipping (Andrew et al. 2021).

namespace caps {

/// The server's side of client-level privacy: samples the clients in secret,
/// and reveals only the noised mean of their updates.
class private_aggregator {
public:
  /// @param budget must outlive this object
  /// @param clients number of clients in the run
  private_aggregator(privacy_budget& budget, int64_t clients);

  /// Poisson sampling; the result may be empty.
  /// @throws error if `round` has been aggregated
  std::vector<node_id> sample(const std::vector<node_id>& available,
                              int64_t round) const;

  /// Adds the clipping norm to a broadcast, if the clients add the noise.
  void extend(named_values& broadcast) const;

  /// Returns the noised sum of the clipped fields "delta", [P], divided by the
  /// expected number of clients. Returns zero once the budget is spent. Also
  /// adapts the clipping norm.
  /// @param replies may have no uploads
  /// @throws error if an upload has other fields, or is not like `weights`
  at::Tensor aggregate(const event& replies, int64_t round,
                       const at::Tensor& weights);

  double clip_norm() const noexcept { return clip_norm_; }

  void visit_state(state_visitor& visitor);

private:
  privacy_budget& budget_;
  double expected_clients_;
  double clip_norm_;
  int64_t aggregated_round_ = -1;
};

/// Clips and noises a client's upload, for `privacy.noise_at = "clients"`. The
/// noise does not hide whether a client uploads, or after how many steps, so
/// neither may depend on its data. The functions therefore throw `error` unless
/// each round consists of the configured steps and then the upload.
class private_uploader {
public:
  /// @param budget must outlive this object
  explicit private_uploader(privacy_budget& budget) : budget_(budget) {}

  /// Spends the round's privacy step.
  /// @throws error if the broadcast has no valid clipping norm
  void begin_round(const named_values& broadcast, int64_t steps);

  void count_gradient();

  /// Ends the round without an upload.
  void cancel_round() noexcept { steps_ = 0; }

  /// Called while the client computes nothing.
  void check_idle() const;

  /// Ends the round, and returns the field "delta", [P], clipped and noised.
  /// @param steps the number that the upload reports
  /// @throws error if `upload` has other fields, or is not like `weights`
  named_values privatize(const named_values& upload, int64_t steps,
                         const at::Tensor& weights);

  void visit_state(state_visitor& visitor);

private:
  privacy_budget& budget_;
  double clip_norm_ = 0;
  /// The steps of the current round, 0 outside of one, and those taken.
  int64_t steps_ = 0;
  int64_t gradients_ = 0;
  /// Privacy steps without an upload: of the last round (0 or 1), and of
  /// earlier ones.
  int64_t paid_steps_ = 0;
  int64_t unused_steps_ = 0;
};

} // namespace caps
