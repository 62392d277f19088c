// Lets a push-sum node recover the mass of late or lost messages on one
// incoming edge. A mass is a vector x with a weight y, and a node's parameters
// are x/y. While the sender is silent, the receiver creates substitute mass.
// The balance is what it still has to add to its own mass: late or recovered
// mass, minus the substitutes. It does so in installments, which keep its
// parameters from jumping. The sender's running sum of all that it has sent
// reveals what was lost.

#include "actors/protocols/gossip/push_sum_account.hpp"

#include "models/tensor/state_values.hpp"

#include <algorithm>
#include <utility>

namespace caps {

namespace {

/// A network partition causes one gap (a series of lost messages), and a
/// running sum follows it. A link with more gaps than this between two running
/// sums is lossy.
constexpr int64_t reconciled_gaps_max = 2;

} // namespace

void mass_sum::add(const at::Tensor& more, double weight, double factor) {
  if (!more.defined())
    return;
  auto sum = more.to(at::kDouble, /*non_blocking=*/false, /*copy=*/true);
  if (factor != 1)
    sum.mul_(factor);
  if (x.defined())
    sum.add_(x);
  x = std::move(sum);
  y += factor * weight;
}

void visit_value(state_visitor& visitor, std::string_view name,
                 mass_sum& mass) {
  visitor.enter(name);
  visit_value(visitor, "x", mass.x);
  visit_value(visitor, "y", mass.y);
  visitor.leave();
}

void push_sum_account::substitute(const mass_sum& mass, double own_weight) {
  usual_weight_ = std::min(own_weight, 1.);
  balance_.add(mass.x, mass.y, -1);
  substituted_ += mass.y;
  is_sender_alive_ = false;
}

/// Notes lost messages of about this weight. Their substitutes count as
/// received, so that the next running sum recovers only the difference.
void push_sum_account::count_gap(double weight) {
  ++gaps_;
  if (!has_substitutes())
    return;
  substituted_for_gaps_ += std::min(weight, substituted_);
  auto part = take(weight / substituted_);
  received_.add(part.x, part.y, -1);
}

void push_sum_account::reconcile(mass_sum sent) {
  // On a lossy link, the lost mass consists of outdated parameters, so keep the
  // substitutes instead.
  if (gaps_ > reconciled_gaps_max) {
    restart(std::move(sent));
    return;
  }
  // Both ends add the same numbers in the same order, so this is exactly zero
  // if no message was lost.
  auto missing = sent;
  missing.add(received_.x, received_.y, -1);
  balance_.add(missing.x, missing.y);
  substituted_ = std::max(
    substituted_ + std::exchange(substituted_for_gaps_, 0), -balance_.y);
  received_ = std::move(sent);
  gaps_ = 0;
  is_sender_alive_ = true;
}

void push_sum_account::restart(mass_sum sent) {
  *this = {};
  received_ = std::move(sent);
}

mass_sum push_sum_account::take_installment(double limit, double own_weight) {
  // A negative balance waits while the node's weight is unusually low, because
  // the surplus may still be queued at a sender that lags behind.
  if (!is_sender_alive_ || (balance_.y < 0 && own_weight < usual_weight_ / 2))
    return {};
  return take(has_substitutes() ? limit / substituted_ : 1);
}

mass_sum push_sum_account::take(double fraction) {
  if (fraction >= 1) {
    substituted_ = 0;
    return std::exchange(balance_, {});
  }
  mass_sum result;
  result.add(balance_.x, balance_.y, fraction);
  balance_.add(result.x, result.y, -1);
  substituted_ *= 1 - fraction;
  return result;
}

void push_sum_account::visit_state(state_visitor& visitor) {
  visit_value(visitor, "received", received_);
  visit_value(visitor, "balance", balance_);
  visit_value(visitor, "substituted", substituted_);
  visit_value(visitor, "substituted_for_gaps", substituted_for_gaps_);
  visit_value(visitor, "usual_weight", usual_weight_);
  visit_value(visitor, "gaps", gaps_);
  visit_value(visitor, "is_sender_alive", is_sender_alive_);
}

} // namespace caps
