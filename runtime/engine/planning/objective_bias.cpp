// Reports if a run would minimize another loss than its protocol declares,
// because the data of some nodes counts more than that of others. Mixing
// weights with that effect get a warning, since the user can choose others. The
// properties that a protocol declares are notes.

#include "runtime/engine/planning/objective_bias.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

namespace caps {

namespace {

/// Node `to` gives this weight to the messages of node `from`.
struct mixing_edge {
  size_t from = 0;
  size_t to = 0;
  double weight = 0;
};

bool are_all_close(const std::vector<double>& values) {
  return std::ranges::all_of(values, [&](double value) {
    return std::abs(value - values.front()) < 1e-6;
  });
}

/// Calls `visit` once for each exchange in one round of the schedule, with the
/// edges that carry a message in it. To keep planning fast, it covers only the
/// beginning of a very long round.
template <class F>
void for_each_exchange(const mixing_matrix& mixing,
                       const exchange_schedule& exchanges, int64_t local_steps,
                       F visit) {
  constexpr int64_t edge_visits_max = 1'000'000;
  std::vector<mixing_edge> edges;
  for (size_t to = 0; to < mixing.graph.size(); ++to)
    for (size_t k = 0; k < mixing.graph[to].size(); ++k)
      edges.push_back({static_cast<size_t>(mixing.graph[to][k]), to,
                       mixing.neighbors[to][k]});
  auto count = std::min<int64_t>(exchanges.round() / local_steps,
                                 1 + edge_visits_max / (1 + std::ssize(edges)));
  for (int64_t turn = 1; turn <= count; ++turn) {
    auto step = turn * local_steps - 1;
    std::vector<mixing_edge> due;
    std::vector<double> group_size(mixing.graph.size(), 1);
    for (const auto& edge : edges)
      if (exchanges.due(step, static_cast<node_id>(edge.from),
                        static_cast<node_id>(edge.to))) {
        due.push_back(edge);
        ++group_size[edge.to];
      }
    if (exchanges.averages_in_groups())
      for (auto& edge : due)
        edge.weight = exchanges
                        .share(step, static_cast<node_id>(edge.from),
                               static_cast<node_id>(edge.to))
                        .value_or(1 / group_size[edge.to]);
    visit(due);
  }
}

/// Whether each node gives as much weight as it gets, in each exchange.
/// Averaging then preserves the mean of the nodes.
bool mixing_preserves_mean(const run_plan& plan) {
  auto result = true;
  for_each_exchange(plan.mixing, *plan.training.communication.schedule,
                    plan.training.protocol->local_steps(),
                    [&](const std::vector<mixing_edge>& due) {
                      std::vector<double> surplus(plan.nodes.size(), 0);
                      for (const auto& edge : due) {
                        surplus[edge.from] += edge.weight;
                        surplus[edge.to] -= edge.weight;
                      }
                      result
                        = result && are_all_close(surplus); // their sum is 0
                    });
  return result;
}

/// Names the property of a node to which `factor` makes its weight in the
/// objective proportional. Empty if there is none besides the mixing weights.
std::string_view weighting_property(graph_factor factor) {
  switch (factor) {
    case graph_factor::self_weight:
      return "self weight";
    case graph_factor::degree:
      return "degree";
    case graph_factor::push_sum_weight:
      return "push-sum weight";
    case graph_factor::none:
    case graph_factor::mixing:
      break;
  }
  return {};
}

} // namespace

bool has_equal_self_weights(const mixing_matrix& mixing,
                            const exchange_schedule& exchanges,
                            int64_t local_steps) {
  // A random matching has no period; it pairs nodes of high degree more often.
  if (exchanges.averages_in_groups() && exchanges.round() == 1)
    return std::ranges::all_of(mixing.graph, [&](const auto& senders) {
      return senders.size() == mixing.graph.front().size();
    });
  std::vector<double> given(mixing.graph.size(), 0);
  for_each_exchange(mixing, exchanges, local_steps,
                    [&](const std::vector<mixing_edge>& due) {
                      for (const auto& edge : due)
                        given[edge.to] += edge.weight;
                    });
  return are_all_close(given);
}

void check_objective(const run_plan& plan, findings& found) {
  const auto& training = plan.training;
  if (!plan.facts.has_model || training.is_timing_only
      || plan.scenario.nodes < 2)
    return;
  objective_traits assumed{.parameters = plan.facts.uses_mixing
                                           ? graph_factor::mixing
                                           : graph_factor::none};
  auto declared
    = training.protocol
        ->objective(setting_of(plan, plan.nodes.front(), /*learning_rate=*/0))
        .value_or(assumed);
  if (declared.parameters == graph_factor::mixing
      && !mixing_preserves_mean(plan)) {
    auto is_one_way
      = plan.topology.directed || !training.communication.schedule->symmetric();
    found.warn(fmt::format(
      "biased objective: the mixing weights are not doubly stochastic, so some "
      "nodes count more "
      "than others; use {}topology.mixing = \"metropolis_hastings\"",
      is_one_way ? "undirected edges with " : "symmetric weights, such as "));
  }
  if (auto property = weighting_property(declared.parameters);
      !property.empty())
    found.note(fmt::format("biased objective on a graph that is not regular: "
                           "each node counts in proportion to its {}",
                           property));
  // The remaining causes matter only if the nodes' data differ. If all shards
  // are random samples of one dataset, their weights hardly change the
  // minimizer.
  if (plan.scenario.partition.factory()->is_iid()
      && plan.data.node_sizes.empty() && plan.data.clients.train.empty())
    return;
  if (!declared.non_iid_bias.empty())
    found.note("biased objective on non-IID data: " + declared.non_iid_bias);
  auto waits_for_all
    = training.servers.empty()
      && training.communication.mode == communication_mode::sync;
  if (declared.favors_fast_nodes && !waits_for_all)
    found.note("biased objective if the nodes differ in speed: they do not "
               "wait for each other, so the data of a fast node counts more");
}

} // namespace caps
