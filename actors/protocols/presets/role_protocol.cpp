// The base classes for the factory of a protocol that consists of roles (one
// class per kind of node), one for each way to communicate. A protocol
// overrides `options` and `validate`. The base classes declare the common
// options, check a scenario, say which of its settings they use, and estimate
// traffic and memory before a run.

#include "actors/protocols/presets/role_protocol.hpp"

#include "actors/protocols/groups/clients/hierarchy.hpp"

#include <fmt/format.h>

namespace caps {

// -- messaging_protocol -------------------------------------------------------

void messaging_protocol::describe(option_visitor& visitor) {
  options(visitor);
  if (is_compressible_)
    compressor_.describe(visitor);
}

void messaging_protocol::check(const node_setting& node) const {
  compressor_.factory().check();
  validate(node);
}

update_compression::update_compression(role_base& owner,
                                       const messaging_protocol& method,
                                       std::string state_name) {
  if (method.compressor().none())
    return;
  codec_ = std::make_unique<update_codec>(owner.node(),
                                          method.compressor().factory());
  owner.state(std::move(state_name), *codec_, never_copied);
}

// -- peer_protocol ------------------------------------------------------------

std::vector<communication_mode> peer_protocol::modes() const {
  return {traits_.asynchronous ? communication_mode::async
                               : communication_mode::sync};
}

used_settings peer_protocol::uses(const exchange_plan&) const {
  return {.mixing = traits_.uses_mixing,
          .optimizer = traits_.uses_optimizer,
          .communication = false,
          .buffers = traits_.sends_buffers};
}

// -- server_protocol ----------------------------------------------------------

parameter_server_options server_protocol::as_parameter_server() const {
  return {.min_workers = traits_.asynchronous ? 1 : 0,
          .compression = compressor(),
          .asynchronous = traits_.asynchronous,
          .workers_update = traits_.workers_update,
          .shared_steps = traits_.asynchronous};
}

server_requirements server_protocol::servers() const {
  return as_parameter_server().demand();
}

used_settings server_protocol::uses(const exchange_plan&) const {
  auto result = used_with_servers();
  result.optimizer = traits_.uses_optimizer;
  return result;
}

memory_cost server_protocol::memory(const node_setting& node) const {
  return parameter_server_memory(as_parameter_server(), node);
}

void server_protocol::check(const node_setting& node) const {
  messaging_protocol::check(node);
  if (!traits_.sends_buffers && node.layout != nullptr
      && node.layout->averaged_numel() > 0)
    throw input_error(fmt::format(
      "{}: the model has buffers, such as BatchNorm statistics, which would "
      "keep their initial values at the server; send buffers(), call "
      "set_buffers at the server, and declare `.sends_buffers = true`",
      name()));
}

// -- neighbor_protocol --------------------------------------------------------

neighbor_options neighbor_protocol::group_options() const {
  return {.local_steps = local_steps(),
          .aggregation = aggregation_,
          .compression = compression_.options()};
}

void neighbor_protocol::describe(option_visitor& visitor) {
  options(visitor);
  if (traits_.aggregates)
    aggregation_.describe(visitor);
  if (traits_.compressible)
    compression_.describe(visitor);
}

/// A compressor sends deltas, which each neighbor must apply exactly once.
bool neighbor_protocol::tolerates_drops() const {
  return compression_.compressor.none();
}

used_settings
neighbor_protocol::uses(const exchange_plan& communication) const {
  return {.mixing = !communication.schedule->averages_in_groups()
                    && !aggregation_.is_order_statistic(),
          .buffers = true};
}

round_cost neighbor_protocol::cost(const node_setting& node) const {
  return exchange_cost(node, 1);
}

memory_cost neighbor_protocol::memory(const node_setting& node) const {
  return compression_.with_replicas(protocol_factory::memory(node), node,
                                    /*fields=*/1);
}

void neighbor_protocol::check(const node_setting& node) const {
  if (!compression_.compressor.none()
      && node.communication->mode == communication_mode::async)
    throw input_error(fmt::format(
      "{} cannot compress in the mode \"async\"; remove protocol.compressor",
      name()));
  check_compression(compression_.options(), node, name());
  check_aggregation(aggregation_, node);
  validate(node);
}

// -- ring_protocol ------------------------------------------------------------

void ring_protocol::describe(option_visitor& visitor) {
  options(visitor);
  ring_.allreduce.describe(visitor);
  if (traits_.aggregates)
    ring_.aggregation.describe(visitor);
  if (traits_.compressible)
    ring_.compression.describe(visitor);
}

memory_cost ring_protocol::memory(const node_setting& node) const {
  auto result = ring_.memory(node);
  result.resident += 2; // parameters and gradient
  result.stored += 2;
  return result;
}

void ring_protocol::check(const node_setting& node) const {
  ring_.check(node);
  validate(node);
}

// -- parameter_server_protocol ------------------------------------------------

void parameter_server_protocol::describe(option_visitor& visitor) {
  options(visitor);
  serving.describe(visitor);
}

bool parameter_server_protocol::needs_whole_tensors() const {
  return serving.needs_whole_tensors();
}

used_settings parameter_server_protocol::uses(const exchange_plan&) const {
  return used_with_servers();
}

round_cost parameter_server_protocol::cost(const node_setting& node) const {
  auto result = parameter_server_cost(serving, node);
  result.steps = local_steps();
  return result;
}

memory_cost parameter_server_protocol::memory(const node_setting& node) const {
  return parameter_server_memory(serving, node,
                                 outer_optimizer_vectors().value_or(0));
}

void parameter_server_protocol::check(const node_setting& node) const {
  caps::check(serving, node, name());
  validate(node);
}

// -- the choice of a role -----------------------------------------------------

size_t federated_protocol::role_of(const node_context& node) {
  return tier_of(node) == tier::site ? 2 : server_protocol::role_of(node);
}

void require_listed_role(const std::string& protocol_name, node_id node,
                         size_t index, size_t roles) {
  if (index >= roles)
    throw input_error(fmt::format(
      "{}: node {} needs the role at index {}, but the last index is {}; add "
      "the role to CAPS_PROTOCOL, or correct role_of",
      protocol_name, node, index, roles - 1));
}

} // namespace caps
