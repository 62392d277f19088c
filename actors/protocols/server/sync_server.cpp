#include "actors/protocols/server/sync_server.hpp"

#include "models/tensor/state_values.hpp"

#include <algorithm>
#include <utility>

namespace caps {

sync_server::sync_server(node_context& context,
                         const parameter_server_options& options,
                         int64_t backup_workers)
  : parameter_server(context, options), backup_workers_(backup_workers),
    round_(clients().size()) {}

std::vector<metric_value> sync_server::metrics() {
  auto result = parameter_server::metrics();
  result.push_back(
    {"late_gradients_dropped", "", 0, static_cast<double>(dropped_)});
  return result;
}

bool sync_server::visit_state(state_visitor& visitor) {
  parameter_server::visit_state(visitor);
  visit_value(visitor, "round", round_);
  visit_value(visitor, "dropped", dropped_);
  return true;
}

void sync_server::on_gradient_from(client& from, const gradient& x,
                                   at::Tensor values) {
  if (x.stamp.version != static_cast<uint64_t>(context().step())) {
    ++dropped_; // stale: its update was already applied
    send_parameters(from);
    return;
  }
  round_[index_of(from)] = std::move(values);
  proceed();
}

size_t sync_server::index_of(const client& x) {
  return static_cast<size_t>(&x - clients().data());
}

/// Returns the number of gradients required for an update: all but the backups,
/// and at most one per live worker.
int64_t sync_server::needed() {
  auto all = static_cast<int64_t>(round_.size());
  auto left = std::ranges::count(clients(), false, &client::lost);
  return std::clamp<int64_t>(all - backup_workers_, 1,
                             std::max<int64_t>(1, left));
}

void sync_server::proceed() {
  int64_t arrived = 0;
  for (size_t i = 0; i < round_.size(); ++i)
    arrived += round_[i].defined() && !clients()[i].lost ? 1 : 0;
  if (arrived < needed())
    return;
  auto& mean = context().parameters().gradient();
  aggregation().aggregate(round_, client_aggregation_weights(), mean);
  if (!update(mean.read(), 1, steps_per_update()))
    return;
  for (size_t i = 0; i < round_.size(); ++i)
    if (std::exchange(round_[i], {}).defined())
      send_parameters(clients()[i]);
}

} // namespace caps
