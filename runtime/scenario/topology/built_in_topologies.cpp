// The graphs that `topology.kind` can select, and at the end their registry.

#include "actors/links/base_graphs.hpp"
#include "actors/links/node_grid.hpp"
#include "runtime/scenario/topology/edge_list.hpp"
#include "runtime/scenario/topology/graph.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <span>
#include <utility>

namespace caps {

namespace {

class ring final : public topology_factory {
public:
  graph make(int64_t nodes, random_stream&) const override {
    auto result = empty_graph(nodes);
    for (int64_t i = 0; i < nodes; ++i)
      if (nodes > 1)
        add_edge(result, i, (i + 1) % nodes);
    return result;
  }
};

class chain final : public topology_factory {
public:
  graph make(int64_t nodes, random_stream&) const override {
    auto result = empty_graph(nodes);
    for (int64_t i = 0; i + 1 < nodes; ++i)
      add_edge(result, i, i + 1);
    return result;
  }
};

class star final : public topology_factory {
public:
  graph make(int64_t nodes, random_stream&) const override {
    auto result = empty_graph(nodes);
    for (int64_t i = 1; i < nodes; ++i)
      add_edge(result, 0, i);
    return result;
  }
};

class full final : public topology_factory {
public:
  graph make(int64_t nodes, random_stream&) const override {
    require_memory_for_edges(nodes, nodes - 1);
    auto result = empty_graph(nodes);
    for (int64_t i = 0; i < nodes; ++i)
      for (int64_t j = i + 1; j < nodes; ++j)
        add_edge(result, i, j);
    return result;
  }
};

/// A 2-D grid in row-major order; a torus also wraps around.
class grid final : public topology_factory {
public:
  explicit grid(bool wraps) : wraps_(wraps) {}

  void describe(option_visitor& visitor) override {
    visitor.integer("rows", rows_, at_least(0),
                    "number of rows; 0: as close to square as possible");
  }

  graph make(int64_t nodes, random_stream&) const override {
    auto rows = rows_ == 0 ? near_square_rows(nodes) : rows_;
    if (nodes % rows != 0)
      throw input_error(
        fmt::format("{} nodes cannot be divided into {} rows of equal length",
                    nodes, rows));
    auto columns = nodes / rows;
    auto result = empty_graph(nodes);
    // Connects a cell to the next one in its row or column. A grid has none
    // beyond its border, and a torus of width 1 would get a self-loop.
    auto join
      = [&](int64_t row, int64_t column, int64_t to_row, int64_t to_column) {
          if (wraps_) {
            to_row %= rows;
            to_column %= columns;
          }
          auto from = row * columns + column;
          auto to = to_row * columns + to_column;
          if (to_row < rows && to_column < columns && from != to)
            add_edge(result, from, to);
        };
    for (int64_t row = 0; row < rows; ++row) {
      for (int64_t column = 0; column < columns; ++column) {
        join(row, column, row, column + 1);
        join(row, column, row + 1, column);
      }
    }
    return result;
  }

private:
  bool wraps_;
  int64_t rows_ = 0;
};

/// Node i sends to i + 1, i + 2, i + 4, ... (Ying et al. 2021).
class exponential final : public topology_factory {
public:
  void describe(option_visitor& visitor) override {
    visitor.boolean("directed", directed_,
                    "make the graph directed, with forward edges only");
  }

  graph make(int64_t nodes, random_stream&) const override {
    auto result = empty_graph(nodes, directed_);
    for (int64_t i = 0; i < nodes; ++i)
      for (int64_t hop = 1; hop < nodes; hop *= 2)
        add_edge(result, i, (i + hop) % nodes);
    return result;
  }

private:
  bool directed_ = false;
};

/// Connects nodes whose ids differ in one bit.
class hypercube final : public topology_factory {
public:
  graph make(int64_t nodes, random_stream&) const override {
    auto result = empty_graph(nodes);
    for (int64_t i = 0; i < nodes; ++i)
      for (int64_t bit = 1; bit < nodes; bit *= 2)
        if ((i & bit) == 0 && (i | bit) < nodes)
          add_edge(result, i, i | bit);
    return result;
  }
};

/// Hamming graph: connects grid points that differ in one coordinate.
class hamming final : public topology_factory {
public:
  void describe(option_visitor& visitor) override {
    visitor.integers("grid_shape", grid_shape_, at_least(1),
                     "grid shape, such as [4, 4]; empty: 2-D and as close to "
                     "square as possible");
  }

  graph make(int64_t nodes, random_stream&) const override {
    node_grid box{nodes, grid_shape_};
    require_memory_for_edges(nodes, std::ssize(box.axis_neighbors(0)));
    auto result = empty_graph(nodes);
    for (int64_t i = 0; i < nodes; ++i)
      for (auto j : box.axis_neighbors(i))
        add_edge(result, i, j);
    return result;
  }

private:
  std::vector<int64_t> grid_shape_;
};

/// The union of the graphs that `communication.kind = "base_k"` cycles through.
class base_k_union final : public topology_factory {
public:
  void describe(option_visitor& visitor) override {
    visitor.integer("max_degree", max_degree_, {.min = 1, .max = 1'000'000},
                    "k, the maximum number of peers of a node in one step");
  }

  graph make(int64_t nodes, random_stream&) const override {
    require_memory_for_edges(nodes, std::min(max_degree_, nodes - 1));
    base_graphs graphs{nodes, max_degree_};
    auto result = empty_graph(nodes);
    for (int64_t step = 0; step < graphs.steps(); ++step)
      for (int64_t i = 0; i < nodes; ++i)
        for (const auto& to : graphs.partners(step, i))
          if (i < to.node)
            add_edge(result, i, to.node);
    return result;
  }

private:
  int64_t max_degree_ = 1;
};

// -- random graphs ------------------------------------------------------------

// They draw from a seeded stream, so the same scenario always gets the same
// graph. Each is resampled until it is connected.

/// Maximum sampling attempts. With reasonable options, each succeeds with
/// probability above 1%.
constexpr int draws_max = 10'000;

/// An Erdos-Renyi graph G(n, p).
class erdos_renyi final : public topology_factory {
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
class random_regular final : public topology_factory {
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

/// A ring lattice with randomly rewired edges (Watts and Strogatz, "Collective
/// dynamics of small-world networks", Nature 1998).
class small_world final : public topology_factory {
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

template <class T, class... Args>
std::function<std::unique_ptr<topology_factory>()> maker(Args... args) {
  return [=] { return std::make_unique<T>(args...); };
}

} // namespace

registry<topology_factory> built_in_topologies() {
  registry<topology_factory> result{"topology"};
  result.add(
    {"ring", "cycle: connects node i to i - 1 and i + 1", maker<ring>()});
  result.add(
    {"chain", "path: a ring without the closing edge", maker<chain>()});
  result.add({"star", "connects node 0 to all others", maker<star>()});
  result.add({"full", "complete graph", maker<full>()});
  result.add(
    {"grid", "2-D grid in row-major order", maker<grid>(/*wraps=*/false)});
  result.add(
    {"torus", "2-D grid with wraparound", maker<grid>(/*wraps=*/true)});
  result.add({"erdos_renyi",
              "random graph with independent, equally likely edges",
              maker<erdos_renyi>()});
  result.add({"random_regular",
              "random graph in which all nodes have the same degree",
              maker<random_regular>()});
  result.add({"exponential",
              "connects node i to i + 1, i + 2, i + 4, ... (Ying et al. 2021)",
              maker<exponential>()});
  result.add({"hypercube", "connects nodes whose ids differ in one bit",
              maker<hypercube>()});
  result.add({"hamming", "connects grid points that differ in one coordinate",
              maker<hamming>()});
  result.add(
    {"base_k",
     "union of the time-varying Base-(k+1) graphs (Takezawa et al. 2023)",
     maker<base_k_union>()});
  result.add(
    {"small_world",
     "ring lattice with randomly rewired edges (Watts and Strogatz 1998)",
     maker<small_world>()});
  result.add({"edges", "an explicit list of edges", edge_list});
  return result;
}

} // namespace caps
