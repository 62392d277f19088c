// The interface through which a decentralized `peer_algorithm` reads its node
// and averages with the neighbors' latest messages. A neighbor is inactive
// while its message must not be used, for example after timeouts; the node then
// takes over its mixing weight. The flags `used_*` let `peer_role` detect an
// algorithm that ignores the scenario's optimizer or aggregation rule.

#include "actors/protocols/presets/peer_node.hpp"

#include "actors/protocols/groups/neighbors/mixing.hpp"
#include "actors/protocols/presets/flow_repair.hpp"

#include <ATen/ops/empty_like.h>

#include <fmt/format.h>

#include <algorithm>

namespace caps {

size_t find_active_neighbor(std::span<const peer_neighbor> all, size_t index) {
  size_t count = 0;
  for (size_t i = 0; i < all.size(); ++i)
    if (all[i].active && count++ == index)
      return i;
  throw error(fmt::format(
    "neighbors()[{}] is out of range: neighbors().size() is {}", index, count));
}

void peer_node::set_weights(const at::Tensor& value) {
  require_like(value, weights(), "the argument of set_weights");
  weights_buffer().adopt(value.contiguous());
}

void peer_node::optimizer_step(const at::Tensor& direction) {
  if (direction.defined())
    require_like(direction, weights_buffer().handle(),
                 "the argument of optimizer_step");
  used_optimizer_ = has_stepped_ = true;
  context_.optimizer_step(direction.defined() ? direction.contiguous()
                                              : direction);
}

optimizer& peer_node::optimizer() {
  used_optimizer_ = true;
  return context_.optimizer();
}

double peer_node::self_weight() const {
  auto result = context_.self_weight();
  for (const auto& peer : neighbors_)
    if (!peer.active)
      result += peer.weight;
  return result;
}

std::vector<at::Tensor> peer_node::received(std::string_view field) const {
  std::vector<at::Tensor> result;
  for (const auto& peer : neighbors_)
    if (peer.active)
      result.push_back(peer.message[field]);
  return result;
}

void peer_node::record_flow(const peer_neighbor& from, std::string_view field,
                            const at::Tensor& own, double factor) {
  if (flows_ == nullptr)
    throw error("record_flow requires the trait zero_sum");
  auto index = std::ranges::find(neighbors_, from.id, &peer_neighbor::id)
               - neighbors_.begin();
  flows_->record(static_cast<size_t>(index), own, from.message[field], factor);
}

void peer_node::mix(const aggregation_rule& rule, const at::Tensor& own,
                    const std::vector<at::Tensor>& values,
                    const std::vector<bool>& fresh,
                    const at::Tensor& next) const {
  // A schedule that forms groups, such as random pairs, supplies its own
  // weights. That average cannot work in place.
  if (context_.communication().schedule->averages_in_groups())
    return average_received(context_, schedule_step_,
                            next.is_alias_of(own) ? own.clone() : own, values,
                            fresh, next, rule);
  std::vector<bool> active;
  for (const auto& peer : neighbors_)
    active.push_back(peer.active && !peer.message.empty());
  average_active(context_, own, values, active, next, rule);
}

void peer_node::average_into(const at::Tensor& own, std::string_view field,
                             const at::Tensor& next) {
  std::vector<at::Tensor> values;
  std::vector<bool> fresh;
  values.reserve(neighbors_.size());
  for (const auto& peer : neighbors_) {
    auto value = peer.message.empty() ? own : peer.message.real(field);
    if (value.sizes() != own.sizes() || value.dtype() != own.dtype())
      throw error(fmt::format("cannot average {} with message field '{}', "
                              "which is {}",
                              describe_tensor(own), field,
                              describe_tensor(value)));
    values.push_back(own.dim() == 1 ? value : value.reshape(-1));
    fresh.push_back(peer.fresh);
  }
  used_average_ = true;
  if (own.dim() == 1)
    mix(rule_, own, values, fresh, next);
  else
    mix(rule_, own.view(-1), values, fresh, next.view(-1));
}

at::Tensor peer_node::average(const at::Tensor& own, std::string_view field) {
  auto contiguous = own.contiguous();
  auto result = at::empty_like(contiguous);
  average_into(contiguous, field, result);
  return result;
}

void peer_node::average_weights() {
  weights_buffer().renew(
    [&](const at::Tensor& next) { average_into(weights(), "weights", next); });
}

void peer_node::average_state(std::string_view name) {
  auto& own = state_.buffer(name);
  own.renew(
    [&](const at::Tensor& next) { average_into(own.read(), name, next); });
}

} // namespace caps
