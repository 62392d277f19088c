// Options, cost estimates and checks for protocols whose peers exchange with
// their neighbors (`neighbor_group`). They are used before a run. Sizes are in
// multiples of the parameter vector. A round is one period of the exchange
// schedule, which says which edges are due in each step.

#include "actors/protocols/groups/neighbors/neighbor_settings.hpp"

#include "models/compression/stream_size.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace caps {

void describe_consensus_step_size(option_visitor& visitor, double& step_size) {
  visitor.real(
    "consensus_step_size", step_size, between(0, 1),
    "step size gamma with which a node moves toward its neighbors when "
    "messages are compressed; stronger compression needs a smaller value to "
    "remain stable; 0 derives it from the compressor");
}

void neighbor_compression::describe(option_visitor& visitor, bool is_mixed) {
  compressor.describe(visitor);
  if (!is_mixed)
    return;
  describe_consensus_step_size(visitor, consensus_step_size);
  if (compressor.none())
    visitor.mark_ineffective("consensus_step_size", "there is no compressor");
}

replica_options neighbor_compression::options() const {
  return {.compressor = compressor.none() ? nullptr : &compressor.factory(),
          .step_size = consensus_step_size};
}

replica_options neighbor_compression::per_edge_options() const {
  auto result = options();
  result.same_to_all = false;
  return result;
}

memory_cost neighbor_compression::with_replicas(memory_cost cost,
                                                const node_setting& node,
                                                double fields) const {
  if (compressor.none())
    return cost;
  // A replica is the copy of a vector that is reconstructed from compressed
  // messages. For each neighbor and field, a node has one replica per
  // direction, and its last message before and after compression.
  auto message = size_of_stream(compressor).message;
  auto streams = fields * static_cast<double>(node.in_neighbors.size());
  // If the size of a message varies, the peak comes when nothing is left out.
  auto largest = compressor.traits().fixed_size ? message : 1;
  return {cost.resident + streams * (3 + largest),
          cost.stored + streams * (3 + message), message};
}

round_cost exchange_cost(const node_setting& node, double vectors) {
  const auto& schedule = *node.communication->schedule;
  round_cost result;
  result.steps = schedule.round();
  for (int64_t step = 0; step < result.steps; ++step)
    for (auto to : node.out_neighbors)
      if (node.communication->mode
          == communication_mode::async) // requests and replies
        result.messages += schedule.initiates(step, node.id, to, node.nodes)
                           + schedule.initiates(step, to, node.id, node.nodes);
      else if (schedule.due(step, node.id, to))
        ++result.messages;
  result.vectors = result.messages * vectors;
  return result;
}

void require_every_step(const node_setting& node, std::string_view protocol) {
  if (node.communication->schedule->round() != 1
      || node.communication->schedule->averages_in_groups())
    throw input_error(
      fmt::format("{} requires an exchange with all neighbors in every step; "
                  "set communication.kind = \"every_step\"",
                  protocol));
}

void require_exchange_on_all_edges(const node_setting& node,
                                   std::string_view protocol) {
  const auto& schedule = *node.communication->schedule;
  // An edge can stay unused only if the schedule repeats a fixed sequence of
  // groups. `round()` is the schedule's period in steps.
  if (!schedule.averages_in_groups() || schedule.round() == 1)
    return;
  for (auto to : node.out_neighbors) {
    int64_t step = 0;
    while (step < schedule.round() && !schedule.due(step, node.id, to))
      ++step;
    if (step == schedule.round())
      throw input_error(
        fmt::format("{} requires an exchange on every edge, but node {} never "
                    "sends to node {}; set communication.kind = "
                    "\"every_step\", or use the topology of this schedule",
                    protocol, node.id, to));
  }
}

void require_undirected(const node_setting& node, std::string_view protocol) {
  if (node.directed)
    throw input_error(fmt::format(
      "{} requires an undirected topology, but this one is directed",
      protocol));
}

/// The median and the trimmed mean need a minimum number of vectors, so check
/// the exchange with the fewest senders.
void check_aggregation(const aggregation_rule& rule, const node_setting& node) {
  if (!rule.is_order_statistic())
    return;
  const auto& schedule = *node.communication->schedule;
  // Unlike `in_neighbors`, the graph includes the nodes that join later.
  const auto& senders = node.mixing->graph[static_cast<size_t>(node.id)];
  auto fewest = std::ssize(senders);
  for (int64_t step = 0; step < schedule.round(); ++step) {
    auto is_due = [&](auto from) {
      return schedule.due(step, static_cast<node_id>(from), node.id);
    };
    if (auto due = std::ranges::count_if(senders, is_due); due > 0)
      fewest = std::min(fewest, due);
  }
  rule.check(fewest + 1, fmt::format("node {}, with its own,", node.id));
}

/// A compressor sends deltas, which each neighbor must apply exactly once.
std::vector<communication_mode>
usable_modes(std::vector<communication_mode> modes,
             const replica_options& options, std::string_view protocol) {
  auto compresses = options.compressor != nullptr;
  if (compresses)
    std::erase(modes, communication_mode::async);
  if (modes.empty())
    throw input_error(fmt::format("{} supports no communication mode{}",
                                  protocol,
                                  compresses ? " with a compressor" : ""));
  return modes;
}

void check_compression(const replica_options& options, const node_setting& node,
                       std::string_view protocol) {
  if (options.compressor == nullptr)
    return;
  options.compressor->check();
  if (options.compressor->sums_gradients())
    throw input_error(fmt::format(
      "ef21 applies to gradients, but {} sends parameters; remove ef21",
      protocol));
  // To preserve the mean of all models, a node must know each in-neighbor's
  // replica of its own parameters. So it must send the same to all, or also
  // send to every node that it receives from.
  const auto& schedule = *node.communication->schedule;
  if (options.delivers != replica_options::delivery::corrected
      || options.is_shared(schedule)
      || (!node.directed && schedule.symmetric()))
    return;
  throw input_error(fmt::format(
    "{} compresses each edge separately, which does not preserve the mean on "
    "a directed topology or schedule; {}, or remove protocol.compressor",
    protocol,
    options.same_to_all ? "set communication.kind = \"every_step\""
                        : "set its trait same_message_to_all"));
}

} // namespace caps
