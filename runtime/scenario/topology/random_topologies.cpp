// The random graphs that `topology.kind` can select.

#include "runtime/scenario/topology/random_topologies.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <span>
#include <utility>

namespace caps {

namespace {

/// Maximum sampling attempts. With reasonable options, each succeeds with
/// probability above 1%.
constexpr int draws_max = 10'000;

class erdos_renyi_factory final : public topology_factory {
public:
  void describe(option_visitor& visitor) override {
    visitor.real(
      "probability", probability_, between(0, 1),
      "edge probability; the graph is resampled until it is connected");
  }

  graph make(int64_t nodes, random_stream& stream) const override {
    require_memory_for_edges(
      nodes, std::llround(probability_ * static_cast<double>(nodes - 1)));
    for (int draw = 0; draw < draws_max; ++draw) {
      auto result = empty_graph(nodes);
      for (int64_t i = 0; i < nodes; ++i)
        for (int64_t j = i + 1; j < nodes; ++j)
          if (stream.uniform() < probability_)
            add_edge(result, i, j);
      if (is_connected(result))
        return result;
      // Large graphs are too expensive to resample thousands of times.
      if (draw > 100 && nodes > 100)
        break;
    }
    throw input_error(fmt::format(
      "cannot sample a connected graph of {} nodes with edge probability {}; "
      "use a probability above {:.3f}",
      nodes, probability_,
      std::log(static_cast<double>(nodes)) / static_cast<double>(nodes)));
  }

private:
  double probability_ = 0.5;
};

/// Configuration model: pairs half-edges at random, then removes duplicate
/// edges and self-loops by swapping endpoints with random other pairs.
class random_regular_factory final : public topology_factory {
public:
  void describe(option_visitor& visitor) override {
    visitor.integer(
      "degree", degree_, at_least(1),
      "degree of every node; the graph is resampled until it is connected");
  }

  graph make(int64_t nodes, random_stream& stream) const override {
    if (degree_ >= nodes || (nodes * degree_) % 2 != 0)
      throw input_error(fmt::format(
        "no regular graph has {} nodes of degree {}: the degree must be below "
        "the number of nodes, and their product must be even",
        nodes, degree_));
    require_memory_for_edges(nodes, degree_);
    for (int draw = 0; draw < draws_max; ++draw) {
      auto result = empty_graph(nodes);
      if (pair_up(result, stream) && is_connected(result))
        return result;
    }
    throw input_error(
      fmt::format("cannot sample a connected regular graph with {} nodes of "
                  "degree {}; increase the degree",
                  nodes, degree_));
  }

private:
  /// Adds the edges to `result`. Returns false if the repair does not succeed.
  bool pair_up(graph& result, random_stream& stream) const {
    // List each node once per half-edge. After the shuffle, the entries 2k and
    // 2k + 1 form an edge.
    std::vector<int64_t> ends;
    for (int64_t i = 0; i < result.nodes(); ++i)
      ends.insert(ends.end(), static_cast<size_t>(degree_), i);
    stream.shuffle(std::span{ends});
    std::map<std::pair<int64_t, int64_t>, int> multiplicity;
    auto count = [&](size_t k) -> int& {
      return multiplicity[std::minmax(ends[k], ends[k + 1])];
    };
    for (size_t k = 0; k < ends.size(); k += 2)
      ++count(k);
    // Bound the repair sweeps, because fixing one pair may break another.
    for (size_t sweep = 0; sweep < 100; ++sweep) {
      bool is_simple = true;
      for (size_t k = 0; k < ends.size(); k += 2) {
        if (ends[k] != ends[k + 1] && count(k) == 1)
          continue;
        is_simple = false;
        auto other = stream.below(ends.size() / 2) * 2;
        --count(k);
        --count(other);
        std::swap(ends[k + 1], ends[other + 1]);
        ++count(k);
        ++count(other);
      }
      if (is_simple) {
        for (size_t k = 0; k < ends.size(); k += 2)
          add_edge(result, ends[k], ends[k + 1]);
        return true;
      }
    }
    return false;
  }

  int64_t degree_ = 3;
};

class small_world_factory final : public topology_factory {
public:
  void describe(option_visitor& visitor) override {
    visitor.integer("reach", reach_, {.min = 1, .max = 1'000'000},
                    "neighbors of a node on each side of the ring");
    visitor.real("rewire_probability", rewire_probability_, between(0, 1),
                 "probability of rewiring an edge to a random node; the graph "
                 "is resampled until it is connected");
  }

  graph make(int64_t nodes, random_stream& stream) const override {
    require_memory_for_edges(nodes, std::min(2 * reach_, nodes - 1));
    for (int draw = 0; draw < draws_max; ++draw) {
      auto result = draw_once(nodes, stream);
      if (is_connected(result))
        return result;
    }
    throw input_error(fmt::format(
      "cannot sample a connected small-world graph of {} nodes; increase reach",
      nodes));
  }

private:
  graph draw_once(int64_t nodes, random_stream& stream) const {
    auto result = empty_graph(nodes);
    auto is_adjacent = [&](int64_t i, int64_t j) {
      return std::ranges::binary_search(result.out[static_cast<size_t>(i)], j);
    };
    // Add the edges of the ring lattice, each with a chance of a random far
    // end. An edge keeps its end if the drawn one would be a self-loop or a
    // duplicate.
    for (int64_t hop = 1; hop <= reach_ && 2 * hop <= nodes; ++hop)
      for (int64_t i = 0; i < nodes; ++i) {
        auto to = (i + hop) % nodes;
        if (stream.uniform() < rewire_probability_) {
          auto any
            = static_cast<int64_t>(stream.below(static_cast<uint64_t>(nodes)));
          if (any != i && !is_adjacent(i, any))
            to = any;
        }
        add_edge(result, i, to);
      }
    return result;
  }

  int64_t reach_ = 2;
  double rewire_probability_ = 0.1;
};

} // namespace

std::unique_ptr<topology_factory> erdos_renyi() {
  return std::make_unique<erdos_renyi_factory>();
}

std::unique_ptr<topology_factory> random_regular() {
  return std::make_unique<random_regular_factory>();
}

std::unique_ptr<topology_factory> small_world() {
  return std::make_unique<small_world_factory>();
}

} // namespace caps
