#include "actors/protocols/local_update/round_worker.hpp"

#include "models/kernels/linear_sum.hpp"
#include "models/tensor/state_values.hpp"

#include <utility>

namespace caps {

bool round_worker::visit_state(state_visitor& visitor) {
  local_worker::visit_state(visitor);
  visit_value(visitor, "start", start_);
  return true;
}

void round_worker::end_round() {
  update();
  auto& own = context().parameters();
  own.gradient().renew([&](const at::Tensor& pseudo_gradient) {
    difference(start_, own.weights().read(), pseudo_gradient);
  });
}

void round_worker::on_weights_pulled() {
  start_ = context().parameters().weights().read();
}

} // namespace caps
