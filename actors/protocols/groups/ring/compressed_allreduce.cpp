// Runs the all-reduce of a `ring_group`, and applies the compressors whose
// messages can be summed: quantizers, which round each chunk, and PowerSGD,
// which all-reduces two low-rank factors. A term is a node's input. Each
// quantity (a fragment of the parameters, or the vector for one handler) has
// its own error feedback. `count_passes` and `count_compression` charge
// simulated time, and `growth` scales the traffic to that of a simulated larger
// model. The `appended` elements at the end of a term, such as the model's
// buffers, are never compressed.

#include "actors/protocols/groups/ring/compressed_allreduce.hpp"

#include "actors/protocols/core/gradient_fields.hpp"
#include "models/tensor/memory_traffic.hpp"

#include <ATen/ops/cat.h>

#include <utility>

namespace caps {

compressed_allreduce::compressed_allreduce(
  role_base& owner, ring_links& links, const ring_roster& roster,
  const ring_options& options, const std::vector<element_range>& fragments,
  allreduce_callbacks listener)
  : owner_(owner), roster_(roster), on_mean_(std::move(listener.on_mean)),
    chunks_(owner, options),
    buckets_(owner, links, roster, options, chunks_,
             {std::move(listener.on_sum),
              std::bind_front(&compressed_allreduce::receive_mean, this)}) {
  if (!options.compresses_sums())
    return;
  owner.declared_state().add("ring_errors", errors_, never_copied);
  auto rank = powersgd_rank(options.compression.factory());
  if (!rank)
    return;
  for (auto [offset, numel] : fragments)
    iterations_.emplace_back(
      part_of(owner.node().parameters().layout(), offset, numel), *rank);
  auto visit_own = [this](state_visitor& visitor) {
    auto is_pending = pending_.has_value();
    visit_value(visitor, "is_pending", is_pending);
    if (is_pending)
      visit_nested(visitor, "pending",
                   pending_ ? *pending_ : pending_.emplace(factorization{}));
    visit_nested(visitor, "warm_starts", warm_starts_);
    visit_value(visitor, "iterations", iterations_in_view_);
    visit_value(visitor, "error", factor_error_);
    visit_value(visitor, "bytes_saved", saved_by_factors_);
  };
  owner.declared_state().add_visited("ring_powersgd", visit_own, never_copied);
}

void compressed_allreduce::start(const ring_operation& operation) {
  auto& node = owner_.node();
  const auto& own = operation.own[ring_term_field];
  allreduce_term term{
    .values = operation.abstains() ? own.new_zeros({operation.numel}) : own,
    .appended = operation.appended,
    .missing = missing_in(operation.own, node.parameters().layout()),
    .abstains = operation.abstains(),
    .is_compressed = operation.is_compressed};
  // Error feedback. Add to a copy, because the operation may have to be
  // repeated with its original term.
  if (auto unsent = error_to_send(operation); unsent.defined()) {
    term.values = term.values.clone();
    term.values.slice(0, 0, term.proper_numel()).add_(unsent);
  }
  auto quantity = operation.quantity(owner_);
  if (term.is_compressed && !iterations_.empty()) {
    pending_ = factorization{quantity, operation.fragment.value_or(0),
                             std::move(term)};
    return reduce_first_factors();
  }
  term.growth = node.growth_of_average(quantity, term.proper_numel());
  buckets_.start(std::move(term));
}

void compressed_allreduce::receive_mean(at::Tensor mean, tensor_mask missing) {
  if (!pending_)
    on_mean_(std::move(mean), std::move(missing));
  else if (!pending_->first.defined())
    reduce_second_factors(mean);
  else
    on_mean_(multiply_factors(mean), std::move(missing));
}

void compressed_allreduce::reset() {
  buckets_.reset();
  pending_.reset();
  warm_starts_ = {};
  iterations_in_view_ = 0;
}

// -- error feedback -----------------------------------------------------------

void compressed_allreduce::scale_error(const ring_operation& operation) {
  auto scale = operation.residual_scale.value_or(1);
  if (scale == 1)
    return;
  auto quantity = operation.quantity(owner_);
  if (errors_.contains(quantity))
    errors_.set({quantity, errors_[quantity].mul(scale)});
}

/// Returns the stored error to add to the term of `operation`, if any. The
/// error of a tensor without a gradient is held back until the tensor has one.
at::Tensor
compressed_allreduce::error_to_send(const ring_operation& operation) const {
  if (errors_.empty() || !operation.feeds_back_errors())
    return {};
  auto kept = errors_.find(operation.quantity(owner_));
  if (kept == nullptr)
    return {};
  if (!operation.own.contains(missing_field))
    return *kept;
  const auto& layout = owner_.node().parameters().layout();
  auto result = kept->clone();
  zero_tensors(missing_in(operation.own, layout), layout, result);
  return result;
}

void compressed_allreduce::commit(const ring_operation& operation) {
  auto fresh = iterations_.empty() ? chunks_.take_error()
                                   : std::exchange(factor_error_, {});
  // This runs only when the result is applied, because a membership change may
  // repeat an operation. A node that a network partition has cut off may get a
  // result without having taken part.
  if (!fresh.defined() || !operation.feeds_back_errors()
      || fresh.numel() != operation.numel - operation.appended)
    return;
  auto quantity = operation.quantity(owner_);
  // Also keep the part of the old error that `error_to_send` held back.
  if (errors_.contains(quantity) && operation.own.contains(missing_field))
    fresh = fresh.add(errors_[quantity].sub(error_to_send(operation)));
  errors_.set({quantity, std::move(fresh)});
}

// -- PowerSGD -----------------------------------------------------------------

const power_iteration& compressed_allreduce::iteration() const {
  return iterations_.at(static_cast<size_t>(pending_->fragment));
}

allreduce_term compressed_allreduce::term_of_factors(int number,
                                                     at::Tensor factors) const {
  auto growth = owner_.node().growth_of_average(
    factors_quantity(number, pending_->fragment), factors.numel());
  return {.values = std::move(factors),
          .growth = growth,
          .abstains = pending_->term.abstains};
}

/// Phase 1: multiplies each matrix by its previous second factor (the warm
/// start). The product is linear in the update, so an all-reduce can average
/// it.
void compressed_allreduce::reduce_first_factors() {
  const auto& term = pending_->term;
  auto update = term.values.slice(0, 0, term.proper_numel());
  // Charge the simulated host for reading the update.
  count_passes(1, update);
  count_compression(update);
  auto previous = warm_starts_.find(pending_->quantity);
  buckets_.start(term_of_factors(
    1, iteration().first_factors(update, previous ? *previous : at::Tensor{},
                                 iterations_in_view_++)));
}

/// Phase 2: orthonormalizes the mean first factors, which gives all nodes the
/// same basis, and averages the projections of their updates onto that basis.
void compressed_allreduce::reduce_second_factors(const at::Tensor& first_mean) {
  const auto& term = pending_->term;
  auto update = term.values.slice(0, 0, term.proper_numel());
  // With the pass of phase 1, this makes the 3 passes over memory that any
  // compression is charged (runtime/docs/reference/cost_rules.md).
  count_passes(2, update);
  pending_->first = iteration().orthonormalized(first_mean);
  auto second = iteration().second_factors(update, pending_->first);
  factor_error_ = iteration().residual(update, pending_->first, second);
  auto next = term_of_factors(2, second);
  next.values = at::cat({second, term.values.slice(0, term.proper_numel())});
  next.appended = term.appended;
  next.missing = term.missing;
  buckets_.start(std::move(next));
}

/// Phase 3: multiplies both factors into the low-rank estimate of the mean.
at::Tensor
compressed_allreduce::multiply_factors(const at::Tensor& second_mean) {
  auto second = second_mean.slice(0, 0, iteration().second_numel());
  auto mean = iteration().product(pending_->first, second);
  // Charge the simulated host for writing the mean, as for any decompression.
  count_passes(1, mean);
  auto saved = mean.numel() - pending_->first.numel() - second.numel();
  auto nodes = roster_.size();
  // An all-reduce sends 2 (n - 1) / n times its vector from each node.
  saved_by_factors_ += saved * mean.element_size() * 2 * (nodes - 1) / nodes;
  warm_starts_.set({pending_->quantity, second});
  pending_.reset();
  return at::cat({mean, second_mean.slice(0, second.numel())});
}

void compressed_allreduce::factorization::visit_state(state_visitor& visitor) {
  visitor.bytes("quantity", quantity);
  visit_value(visitor, "fragment", fragment);
  visit_nested(visitor, "term", term);
  visit_value(visitor, "first", first);
}

} // namespace caps
