// Implements the data that a protocol keeps while an operation is pending. A
// `continuation` names the handler to run afterward, a `request_id` identifies
// a request to answer, and `batch_totals` sums the training metrics of several
// steps. Each `visit_state` saves or restores its object for a snapshot.

#include "actors/protocols/core/continuation.hpp"

#include "messages/base/errors.hpp"
#include "models/tensor/state_values.hpp"

namespace caps {

void request_id::visit_state(state_visitor& visitor) {
  visit_value(visitor, "from", from);
  visit_value(visitor, "number", number);
}

void continuation::visit_state(state_visitor& visitor) {
  visitor.bytes("handler", handler);
  visit_nested(visitor, "kept", kept);
  visit_nested(visitor, "request", request);
}

void batch_totals::add(const gradient_ready& batch) {
  ++steps;
  samples += batch.samples;
  correct += batch.correct;
  loss_sum += batch.loss * static_cast<double>(batch.samples);
}

batch_totals& batch_totals::operator+=(const batch_totals& part) noexcept {
  steps += part.steps;
  samples += part.samples;
  correct += part.correct;
  loss_sum += part.loss_sum;
  is_withheld = is_withheld || part.is_withheld;
  return *this;
}

double batch_totals::loss() const {
  // Under differential privacy, the loss may have been replaced by 0. A
  // protocol must not base decisions on that, whereas metrics may report it.
  if (is_withheld)
    throw input_error("[privacy] withholds the training loss; use a protocol "
                      "that needs only gradients");
  return reported_loss();
}

void batch_totals::add_to(named_values& values) const {
  values.set({"loss", reported_loss()});
  values.set({"correct", static_cast<double>(correct)});
  values.set({"samples", static_cast<double>(samples)});
}

/// Omits `is_withheld`, which is set whenever a handler receives the totals.
void batch_totals::visit_state(state_visitor& visitor) {
  visit_value(visitor, "steps", steps);
  visit_value(visitor, "samples", samples);
  visit_value(visitor, "correct", correct);
  visit_value(visitor, "loss_sum", loss_sum);
}

} // namespace caps
