// The built-in exchange schedules, which decide after which steps a node
// communicates with which neighbors. A scenario selects one in [communication].
// An edge is `due` if it carries a message after a step, and `initiates` says
// which end starts the exchange in `async` mode.

#include "actors/links/base_graphs.hpp"
#include "actors/links/exchange_schedule.hpp"
#include "actors/links/node_grid.hpp"
#include "messages/base/checked_arithmetic.hpp"
#include "messages/base/errors.hpp"
#include "messages/base/random_stream.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>
#include <mutex>
#include <set>
#include <span>
#include <utility>

namespace caps {

namespace {

using schedule_ptr = std::shared_ptr<const exchange_schedule>;
using edge = std::pair<node_id, node_id>;

/// All edges, each undirected one as (smaller id, larger id), in order.
std::vector<edge> edges_of(const exchange_graph& graph) {
  std::vector<edge> result;
  for (size_t from = 0; from < graph.out.size(); ++from)
    for (auto to : graph.out[from])
      if (graph.directed || static_cast<int64_t>(from) < to)
        result.emplace_back(static_cast<node_id>(from),
                            static_cast<node_id>(to));
  return result;
}

bool has_edge(const exchange_graph& graph, int64_t from, int64_t to) {
  return std::ranges::binary_search(graph.out[static_cast<size_t>(from)], to);
}

// -- every step ---------------------------------------------------------------

/// Every edge exchanges after every step.
class every_step final : public exchange_schedule {
public:
  bool due(int64_t, node_id, node_id) const override { return true; }

  int64_t round() const override { return 1; }

  bool uses_all_edges() const override { return true; }
};

class every_step_factory final : public exchange_schedule_factory {
public:
  schedule_ptr make(const exchange_graph&) const override {
    return std::make_shared<every_step>();
  }
};

// -- rounds -------------------------------------------------------------------

/// Rounds of K steps; each edge exchanges after fixed steps of every round, as
/// in the published edge-consensus-learning code.
class rounds final : public exchange_schedule {
public:
  /// Triples of initiator, responder and step of the round.
  using initiator_set = std::set<std::array<int64_t, 3>>;

  /// @param initiators empty to let the ends of each edge alternate
  rounds(int64_t steps, std::map<edge, std::vector<int64_t>> positions,
         initiator_set initiators)
    : steps_(steps), positions_(std::move(positions)),
      initiators_(std::move(initiators)) {}

  bool due(int64_t step, node_id from, node_id to) const override {
    auto i = positions_.find(std::minmax(from, to));
    return i != positions_.end()
           && std::ranges::contains(i->second, step % steps_);
  }

  bool initiates(int64_t step, node_id from, node_id to,
                 node_id nodes) const override {
    if (initiators_.empty())
      return exchange_schedule::initiates(step, from, to, nodes);
    return initiators_.contains({from, to, step % steps_});
  }

  int64_t round() const override { return steps_; }

private:
  int64_t steps_;
  std::map<edge, std::vector<int64_t>> positions_;
  initiator_set initiators_;
};

class rounds_factory final : public exchange_schedule_factory {
public:
  void describe(option_visitor& visitor) override {
    visitor.integer("steps", steps_, at_least(1),
                    "K, the number of local steps per round");
    visitor.integers(
      "positions", positions_, at_least(0),
      "when each edge exchanges, as a flat list of triples i, j, c: nodes i "
      "and j exchange after step c of every round, counted from 0. In async "
      "mode, i initiates the exchange. Every edge must be listed. If the list "
      "is empty, the edges take turns");
  }

  schedule_ptr make(const exchange_graph& graph) const override {
    if (graph.directed)
      throw input_error("the round schedule exchanges in both directions and "
                        "needs an undirected graph");
    std::map<edge, std::vector<int64_t>> result;
    if (positions_.empty()) {
      int64_t turn = 0;
      for (const auto& ends : edges_of(graph))
        result[ends] = {turn++ % steps_};
    } else {
      read_positions(graph, result);
    }
    rounds::initiator_set initiators;
    for (size_t k = 0; k < positions_.size(); k += 3)
      initiators.insert({positions_[k], positions_[k + 1], positions_[k + 2]});
    return std::make_shared<rounds>(steps_, std::move(result),
                                    std::move(initiators));
  }

private:
  void read_positions(const exchange_graph& graph,
                      std::map<edge, std::vector<int64_t>>& result) const {
    if (positions_.size() % 3 != 0)
      throw input_error(
        fmt::format("positions lists {} numbers, but each exchange needs "
                    "three: two nodes and a step",
                    positions_.size()));
    for (size_t k = 0; k < positions_.size(); k += 3) {
      auto i = positions_[k], j = positions_[k + 1], c = positions_[k + 2];
      auto nodes = static_cast<int64_t>(graph.out.size());
      if (i >= nodes || j >= nodes || !has_edge(graph, i, j))
        throw input_error(
          fmt::format("positions: nodes {} and {} share no edge", i, j));
      if (c >= steps_)
        throw input_error(fmt::format("positions: step {} of edge {} - {} is "
                                      "not in a round of {} steps (0 to {})",
                                      c, i, j, steps_, steps_ - 1));
      result[std::minmax(static_cast<node_id>(i), static_cast<node_id>(j))]
        .push_back(c);
    }
    for (const auto& ends : edges_of(graph))
      if (result.count(ends) == 0)
        throw input_error(fmt::format("positions: edge {} - {} has no "
                                      "exchange; list every edge at least once",
                                      ends.first, ends.second));
  }

  int64_t steps_ = 1;
  std::vector<int64_t> positions_;
};

// -- rotation -----------------------------------------------------------------

/// Every `interval` steps, each node initiates an exchange with one neighbor,
/// in round-robin order, as in the published KDD 2020 code.
class rotation final : public exchange_schedule {
public:
  rotation(int64_t interval, const std::vector<std::vector<int64_t>>& out)
    : interval_(interval), out_(out) {
    int64_t degree_max = 1;
    for (const auto& neighbors : out_)
      degree_max = std::max(degree_max, static_cast<int64_t>(neighbors.size()));
    round_ = checked_product(
      {interval, degree_max},
      "communication.interval: the number of steps per round");
  }

  bool due(int64_t step, node_id from, node_id to) const override {
    if ((step + 1) % interval_ != 0)
      return false;
    auto turn = (step + 1) / interval_ - 1;
    return partner(turn, from) == to || partner(turn, to) == from;
  }

  bool initiates(int64_t step, node_id from, node_id to,
                 node_id) const override {
    return (step + 1) % interval_ == 0
           && partner((step + 1) / interval_ - 1, from) == to;
  }

  int64_t round() const override { return round_; }

private:
  node_id partner(int64_t turn, node_id of) const {
    const auto& neighbors = out_[static_cast<size_t>(of)];
    if (neighbors.empty())
      return no_node;
    return static_cast<node_id>(
      neighbors[static_cast<size_t>(turn) % neighbors.size()]);
  }

  int64_t interval_;
  std::vector<std::vector<int64_t>> out_;
  int64_t round_;
};

class rotation_factory final : public exchange_schedule_factory {
public:
  void describe(option_visitor& visitor) override {
    visitor.integer("interval", interval_, at_least(1),
                    "number of local steps after which a node starts an "
                    "exchange with its next neighbor");
  }

  schedule_ptr make(const exchange_graph& graph) const override {
    if (graph.directed)
      throw input_error(
        "rotation exchanges in both directions and needs an undirected graph");
    return std::make_shared<rotation>(interval_, graph.out);
  }

private:
  int64_t interval_ = 1;
};

// -- one peer -----------------------------------------------------------------

/// In step k node i sends to i + 2^(k mod log2 n) (Ying et al. 2021).
class one_peer_exponential final : public exchange_schedule {
public:
  explicit one_peer_exponential(int64_t nodes) : nodes_(nodes) {
    for (int64_t hop = 1; hop < nodes; hop *= 2)
      ++hops_;
  }

  bool due(int64_t step, node_id from, node_id to) const override {
    return (from + (int64_t{1} << (step % hops_))) % nodes_ == to;
  }

  bool symmetric() const override { return false; }

  int64_t round() const override { return hops_; }

  bool averages_in_groups() const override { return true; }

private:
  int64_t nodes_;
  int64_t hops_ = 0;
};

class one_peer_exponential_factory final : public exchange_schedule_factory {
public:
  schedule_ptr make(const exchange_graph& graph) const override {
    auto nodes = static_cast<int64_t>(graph.out.size());
    for (int64_t i = 0; i < nodes; ++i)
      for (int64_t hop = 1; hop < nodes; hop *= 2)
        if (!has_edge(graph, i, (i + hop) % nodes))
          throw input_error(fmt::format(
            "one_peer_exponential needs the edge from {} to {}; use "
            "topology.kind = \"exponential\"",
            i, (i + hop) % nodes));
    // A single node has no hops, and `due` would divide by zero.
    if (nodes < 2)
      return std::make_shared<every_step>();
    return std::make_shared<one_peer_exponential>(nodes);
  }
};

/// Pairs the nodes by a random maximal matching in every step. All nodes draw
/// the same matching.
class random_matching final : public exchange_schedule {
public:
  random_matching(std::vector<edge> edges, size_t nodes, uint64_t seed)
    : edges_(std::move(edges)), nodes_(nodes), seed_(seed) {}

  bool due(int64_t step, node_id from, node_id to) const override {
    return (*partners(step))[static_cast<size_t>(from)] == to;
  }

  int64_t round() const override { return 1; }

  bool averages_in_groups() const override { return true; }

private:
  using matching = std::shared_ptr<const std::vector<node_id>>;

  /// Cache size; nodes are rarely more steps apart than this.
  static constexpr size_t max_cached_steps = 64;

  matching partners(int64_t step) const {
    std::lock_guard lock{mutex_};
    auto& result = cache_[step];
    // Every node asks about each of its edges, so draw a step's matching only
    // once. A matching that was evicted can be drawn again from the seed.
    if (result == nullptr)
      result = draw(step);
    // Evict the earliest step, unless that is the one just requested.
    auto copy = result;
    if (cache_.size() > max_cached_steps)
      cache_.erase(cache_.begin()->first == step ? std::prev(cache_.end())
                                                 : cache_.begin());
    return copy;
  }

  matching draw(int64_t step) const {
    random_stream stream{seed_, no_node, fmt::format("matching {}", step)};
    auto order = edges_;
    stream.shuffle(std::span{order});
    std::vector<node_id> result(nodes_, no_node);
    for (auto [a, b] : order) {
      auto& partner_of_a = result[static_cast<size_t>(a)];
      auto& partner_of_b = result[static_cast<size_t>(b)];
      if (partner_of_a == no_node && partner_of_b == no_node) {
        partner_of_a = b;
        partner_of_b = a;
      }
    }
    return std::make_shared<const std::vector<node_id>>(std::move(result));
  }

  std::vector<edge> edges_;
  size_t nodes_;
  uint64_t seed_;
  mutable std::mutex mutex_;
  mutable std::map<int64_t, matching> cache_;
};

class random_matching_factory final : public exchange_schedule_factory {
public:
  schedule_ptr make(const exchange_graph& graph) const override {
    if (graph.directed)
      throw input_error("random_matching exchanges in both directions and "
                        "needs an undirected graph");
    return std::make_shared<random_matching>(edges_of(graph), graph.out.size(),
                                             graph.seed);
  }
};

// -- groups -------------------------------------------------------------------

/// Moshpit SGD (Ryabinin et al., NeurIPS 2021). The nodes form a grid with d
/// axes. After step k, each averages with the nodes on its line along axis
/// k mod d. A round of d steps reaches exact consensus if no node is missing.
class moshpit_schedule final : public exchange_schedule {
public:
  explicit moshpit_schedule(node_grid grid) : grid_(std::move(grid)) {}

  bool due(int64_t step, node_id from, node_id to) const override {
    return grid_.axes() > 0
           && grid_.on_same_line(step % grid_.axes(), from, to);
  }

  int64_t round() const override { return std::max<int64_t>(1, grid_.axes()); }

  bool averages_in_groups() const override { return true; }

private:
  node_grid grid_;
};

class moshpit_factory final : public exchange_schedule_factory {
public:
  void describe(option_visitor& visitor) override {
    visitor.integers(
      "grid_shape", grid_shape_, at_least(1),
      "number of nodes along each axis of the grid, as in the hamming "
      "topology. If empty, the 2-D grid closest to a square is used");
  }

  schedule_ptr make(const exchange_graph& graph) const override {
    auto nodes = static_cast<int64_t>(graph.out.size());
    node_grid grid{nodes, grid_shape_};
    for (int64_t i = 0; i < nodes; ++i)
      for (auto j : grid.axis_neighbors(i))
        if (!has_edge(graph, i, j))
          throw input_error(fmt::format(
            "moshpit needs the edge from {} to {}; use topology.kind = "
            "\"hamming\" with the same grid_shape",
            i, j));
    return std::make_shared<moshpit_schedule>(std::move(grid));
  }

private:
  std::vector<int64_t> grid_shape_;
};

/// The Base-(k+1) schedule. The steps cycle through the graphs of
/// `base_graphs`, in which a node has at most k neighbors. One cycle (a round)
/// reaches exact consensus if no node is missing.
class base_schedule final : public exchange_schedule {
public:
  explicit base_schedule(base_graphs graphs) : graphs_(std::move(graphs)) {}

  bool due(int64_t step, node_id from, node_id to) const override {
    return share(step, from, to) > 0;
  }

  int64_t round() const override {
    return std::max<int64_t>(1, graphs_.steps());
  }

  bool averages_in_groups() const override { return true; }

  std::optional<double> share(int64_t step, node_id from,
                              node_id to) const override {
    if (graphs_.steps() == 0)
      return 0;
    const auto& all = graphs_.partners(step % graphs_.steps(), to);
    auto found = std::ranges::find(all, from, &base_graphs::partner::node);
    return found == all.end() ? 0 : found->share;
  }

private:
  base_graphs graphs_;
};

class base_factory final : public exchange_schedule_factory {
public:
  void describe(option_visitor& visitor) override {
    visitor.integer("max_degree", max_degree_, {.min = 1, .max = 1'000'000},
                    "k, the maximum number of neighbors per node and step, as "
                    "in the base_k topology");
  }

  schedule_ptr make(const exchange_graph& graph) const override {
    auto nodes = static_cast<int64_t>(graph.out.size());
    base_graphs graphs{nodes, max_degree_};
    for (int64_t step = 0; step < graphs.steps(); ++step)
      for (int64_t i = 0; i < nodes; ++i)
        for (const auto& to : graphs.partners(step, i))
          if (!has_edge(graph, i, to.node))
            throw input_error(fmt::format(
              "base_k needs the edge from {} to {}; use topology.kind = "
              "\"base_k\" with the same max_degree",
              i, to.node));
    return std::make_shared<base_schedule>(std::move(graphs));
  }

private:
  int64_t max_degree_ = 1;
};

// -- periodic exchanges -------------------------------------------------------

/// Stretches another schedule, so that its step k takes place after (k + 1) *
/// `steps` local steps. Implements `with_local_steps`.
class periodic_schedule final : public exchange_schedule {
public:
  periodic_schedule(schedule_ptr each, int64_t steps)
    : inner_(std::move(each)), steps_(steps),
      round_(checked_product({steps, inner_->round()},
                             "protocol.local_steps: the number of steps per "
                             "round of [communication]")) {}

  bool due(int64_t step, node_id from, node_id to) const override {
    return (step + 1) % steps_ == 0
           && inner_->due((step + 1) / steps_ - 1, from, to);
  }

  bool initiates(int64_t step, node_id from, node_id to,
                 node_id nodes) const override {
    return (step + 1) % steps_ == 0
           && inner_->initiates((step + 1) / steps_ - 1, from, to, nodes);
  }

  bool symmetric() const override { return inner_->symmetric(); }

  int64_t round() const override { return round_; }

  bool averages_in_groups() const override {
    return inner_->averages_in_groups();
  }

  std::optional<double> share(int64_t step, node_id from,
                              node_id to) const override {
    return inner_->share((step + 1) / steps_ - 1, from, to);
  }

  bool uses_all_edges() const override { return inner_->uses_all_edges(); }

private:
  schedule_ptr inner_;
  int64_t steps_;
  int64_t round_;
};

template <class T>
std::unique_ptr<exchange_schedule_factory> make() {
  return std::make_unique<T>();
}

} // namespace

bool exchange_schedule::initiates(int64_t step, node_id from, node_id to,
                                  node_id nodes) const {
  // Place the node ids on a circle. The initiator is the end from which the
  // other lies a shorter way clockwise, and the ends swap roles in odd rounds.
  // Every node of a ring then initiates one exchange per round. If the smaller
  // id initiated instead, node 0 would get both of its edges or neither.
  auto distance = (to - from + nodes) % nodes;
  auto clockwise = 2 * distance == nodes ? from < to : 2 * distance < nodes;
  auto even_round = step / round() % 2 == 0;
  return clockwise == even_round && due(step, from, to);
}

std::shared_ptr<const exchange_schedule>
with_local_steps(std::shared_ptr<const exchange_schedule> each, int64_t steps) {
  if (steps == 1)
    return each;
  return std::make_shared<periodic_schedule>(std::move(each), steps);
}

registry<exchange_schedule_factory> built_in_exchange_schedules() {
  registry<exchange_schedule_factory> result{"exchange schedule"};
  result.add({"every_step", "all edges after every local step",
              make<every_step_factory>});
  result.add(
    {"round",
     "rounds of K local steps in which every edge exchanges (Niwa et al. 2021)",
     make<rounds_factory>});
  result.add({"rotation",
              "one neighbor at a time, round-robin, at a fixed step interval "
              "(Niwa et al. 2020)",
              make<rotation_factory>});
  result.add({"one_peer_exponential",
              "in step k node i sends to i + 2^(k mod log2 n) (Ying et al. "
              "2021)",
              make<one_peer_exponential_factory>});
  result.add({"random_matching",
              "in every step the nodes pair up at random along edges",
              make<random_matching_factory>});
  result.add({"moshpit",
              "in step k the nodes average in groups along axis k of a grid "
              "(Ryabinin et al. 2021)",
              make<moshpit_factory>});
  result.add({"base_k",
              "a sequence of graphs of maximum degree k that reaches exact "
              "consensus (Takezawa et al. 2023)",
              make<base_factory>});
  return result;
}

} // namespace caps
