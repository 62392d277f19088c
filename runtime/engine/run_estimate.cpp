#include "runtime/engine/run_estimate.hpp"

namespace caps {

namespace {

/// Expected local steps of all clients in a federated run.
double steps_of_clients(const run_plan& plan, const federated_rounds& rounds) {
  const auto& e = plan.training;
  double sum = 0;
  for (const auto& shard : plan.node_shards) {
    auto batches
      = sampler{shard, e.sampling, random_stream{0}}.steps_per_epoch();
    sum += static_cast<double>(
      rounds.local_steps_of((batches - 1) / e.accumulation_steps + 1));
  }
  auto clients = plan.scenario.nodes;
  return sum / static_cast<double>(clients)
         * static_cast<double>(rounds.uploads_of(clients))
         * static_cast<double>(e.length());
}

double bytes_of(const run_plan& plan, int64_t numel) {
  return static_cast<double>(numel)
         * static_cast<double>(plan.training.options.dtype().itemsize());
}

} // namespace

double vector_bytes(const run_plan& plan) {
  return bytes_of(plan, plan.model->layout().numel());
}

double weights_bytes(const run_plan& plan) {
  auto is_federated = plan.training.unit == progress_unit::round;
  return static_cast<double>(is_federated ? 1 : plan.nodes.size())
         * vector_bytes(plan);
}

int64_t steps_per_node(const run_plan& plan) {
  return plan.training.steps_total();
}

double steps_of_all(const run_plan& plan) {
  if (auto rounds = plan.training.protocol->servers().rounds)
    return steps_of_clients(plan, *rounds);
  return static_cast<double>(steps_per_node(plan) * plan.scenario.nodes);
}

traffic traffic_of(const run_plan& plan) {
  auto added = plan.training.averages_buffers
                 ? bytes_of(plan, plan.model->layout().buffer_numel())
                 : 0;
  traffic result;
  for (const auto& node : plan.nodes) {
    auto cost
      = plan.scenario.protocol.factory()->cost(setting_of(plan, node, 0));
    result.messages_per_round += cost.messages;
    result.bytes_per_round += cost.vectors * vector_bytes(plan)
                              + cost.buffers.value_or(cost.messages) * added;
    result.steps_per_round = cost.steps;
  }
  // An incomplete last round of local steps sends as much as a complete one.
  auto local = plan.scenario.protocol.factory()->local_steps();
  auto steps = (steps_per_node(plan) + local - 1) / local * local;
  auto rounds
    = static_cast<double>(steps) / static_cast<double>(result.steps_per_round);
  result.messages = rounds * result.messages_per_round;
  result.bytes = rounds * result.bytes_per_round;
  return result;
}

} // namespace caps
