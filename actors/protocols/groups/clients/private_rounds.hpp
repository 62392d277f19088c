#pragma once

#include "actors/node/privacy_budget.hpp"
#include "actors/protocols/core/continuation.hpp"
#include "actors/protocols/core/named_values.hpp"

#include <span>
#include <vector>

// Client-level differential privacy for a `federated_algorithm`: DP-FedAvg
// (McMahan et al. 2018, with flat clipping and the fixed denominator) and
// adaptive clipping (Andrew et al. 2021). It stands between `upload` and
// `aggregate`, which gets a single upload: the noised mean. So no algorithm
// sees a client's own update.

namespace caps {

/// The server's part.
class private_aggregator {
public:
  /// @param budget must outlive this object
  /// @param clients number of clients in the run
  private_aggregator(privacy_budget& budget, int64_t clients);

  /// Poisson sampling; the result may be empty.
  std::vector<node_id> sample(const std::vector<node_id>& available,
                              int64_t round) const;

  /// Adds what `privatize_upload` needs.
  void extend(named_values& broadcast) const;

  /// Returns the noised sum of the clipped fields "delta", [P], over the
  /// expected number of clients; zero once the budget is spent. Adapts the
  /// clipping norm.
  /// @param uploads may be empty
  /// @throws error if an upload has other fields, or is not like `weights`
  at::Tensor aggregate(std::span<const message> uploads,
                       const at::Tensor& weights);

  double clip_norm() const noexcept { return clip_norm_; }

  void visit_state(state_visitor& visitor);

private:
  privacy_budget& budget_;
  double expected_clients_;
  double clip_norm_;
};

/// The client's part: clips and noises the field "delta" if the clients add the
/// noise, and otherwise returns `upload`.
/// @throws error if it has other fields, or the broadcast no valid clipping
///   norm
named_values privatize_upload(privacy_budget& budget,
                              const named_values& broadcast,
                              named_values upload);

} // namespace caps
