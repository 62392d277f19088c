#include "actors/protocols/local_update/local_worker.hpp"

#include "models/optim/update.hpp"

#include <algorithm>

namespace caps {

local_worker::local_worker(node_context& context,
                           const parameter_server_options& options,
                           int64_t steps)
  : gradient_worker(context, options), steps_(steps),
    shared_steps_(options.shared_steps) {}

bool local_worker::visit_state(state_visitor& visitor) {
  gradient_worker::visit_state(visitor);
  round_metrics_.visit_state(visitor);
  return true;
}

void local_worker::update() {
  auto& own = context().parameters();
  caps::update(context().optimizer(), own.weights(), own.gradient().read());
}

std::optional<gradient_ready>
local_worker::process_gradient(const gradient_ready& x) {
  round_metrics_.add(x);
  if (!ends_round(round_metrics_.updates())
      && round_metrics_.updates() < share()
      && context().step() + 1 < context().steps_total()) {
    update();
    if (context().finish_step())
      context().compute();
    return std::nullopt;
  }
  end_round();
  return round_metrics_.take();
}

int64_t local_worker::share() {
  auto all = context().steps_total();
  if (!shared_steps_)
    return all;
  auto left = all - static_cast<int64_t>(version(0));
  return std::max<int64_t>(1, left / workers());
}

bool local_worker::ends_round(int64_t) {
  return (context().step() + 1) % steps_ == 0;
}

} // namespace caps
