#pragma once

#include "models/rules/push_sum.hpp"

#include <cstdint>
#include <string_view>

namespace caps {

class state_visitor;

/// A sum of push-sum masses, each a vector x and a weight y whose quotient is a
/// node's parameters. x is float64 of shape [P], or undefined for zero. It is
/// never modified in place.
struct mass_sum {
  at::Tensor x;
  double y = 0;

  /// Adds `factor` times the mass; an undefined `more` counts as zero.
  void add(const at::Tensor& more, double weight, double factor = 1);
};

void visit_value(state_visitor& visitor, std::string_view name, mass_sum& mass);

/// Lets a push-sum node recover the mass of late or lost messages on one
/// incoming edge. It follows Hadjicostis, Vaidya and Dominguez-Garcia, "Robust
/// distributed average consensus via exchange of running sums", IEEE TAC 2016.
///
/// While the sender is silent, the receiver creates substitute mass, which
/// keeps the weights from decaying. The account's balance is what the receiver
/// still has to add to its own mass: the mass that arrived late or was
/// recovered from a running sum, minus the substitutes.
///
/// Once the sender is back, the receiver adds the balance in small parts
/// ("installments"). After a long outage, adding all of it at once would
/// displace the receiver's parameters.
///
/// Invariant: the nodes' masses, plus the balances, plus the mass that was sent
/// but not received, have a constant sum.
class push_sum_account {
public:
  /// Adds a message to the running sum of received mass.
  void count_received(const push_sum_mass& mass) {
    received_.add(mass.x, mass.y);
  }

  /// Records mass that the receiver has created.
  /// @param own_weight the receiver's y
  void substitute(const mass_sum& mass, double own_weight);

  /// Whether the balance includes substitutes.
  bool has_substitutes() const noexcept { return substituted_ > 0; }

  /// Adds a late message to the balance.
  void add_late(const push_sum_mass& mass) { balance_.add(mass.x, mass.y); }

  /// Allows installments until the next substitute.
  void mark_sender_alive() noexcept { is_sender_alive_ = true; }

  /// Records consecutive lost messages of about this total weight. Their
  /// substitutes count as received.
  void count_gap(double weight);

  /// Adds the mass that was sent but not received to the balance. On a link
  /// that loses messages regularly, it acts like `restart` instead, because the
  /// lost mass consists of outdated parameters.
  /// @param sent the sender's running sum
  void reconcile(mass_sum sent);

  /// Continues from the sender's running sum, and keeps all substitutes.
  void restart(mass_sum sent);

  /// Removes and returns the next part of the balance. That part takes back
  /// substitutes of weight `limit` at most, so its weight is at least `-limit`.
  ///
  /// Returns nothing while the sender is silent. A negative balance also waits
  /// while `own_weight` is below half of its value at the last substitute,
  /// because the surplus weight may still be queued at a sender that lags
  /// behind.
  mass_sum take_installment(double limit, double own_weight);

  void visit_state(state_visitor& visitor);

private:
  /// Removes and returns this fraction of the balance.
  mass_sum take(double fraction);

  mass_sum received_;
  mass_sum balance_;
  /// Weight of the substitutes in `balance_`, and of those in `received_`.
  double substituted_ = 0;
  double substituted_for_gaps_ = 0;
  /// The receiver's y at the last substitute, at most 1.
  double usual_weight_ = 0;
  /// Gaps since the last running sum.
  int64_t gaps_ = 0;
  bool is_sender_alive_ = true;
};

} // namespace caps
