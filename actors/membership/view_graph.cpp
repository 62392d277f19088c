// Derives the communication graph of the live nodes after a membership change.
// It removes the edges of absent nodes and those that a network partition
// blocks, may add edges to reconnect the graph (healing), and recomputes the
// mixing weights. For a protocol on a ring, it builds a new ring instead. A
// view is one such list of live nodes.

#include "actors/membership/view_graph.hpp"

#include <algorithm>
#include <limits>
#include <optional>
#include <utility>

namespace caps {

namespace {

using graph_component = std::vector<node_id>;

adjacency edges_left(const adjacency& all, const std::set<node_id>& live_nodes,
                     const partition_predicate& partitioned) {
  adjacency result(all.size());
  for (auto from : live_nodes)
    for (auto to : all[static_cast<size_t>(from)])
      if (live_nodes.contains(static_cast<node_id>(to))
          && !partitioned(from, static_cast<node_id>(to)))
        result[static_cast<size_t>(from)].push_back(to);
  return result;
}

/// Returns the strongly connected components, ordered by smallest id.
std::vector<graph_component> strong_components(const adjacency& out,
                                               const adjacency& in,
                                               std::set<node_id> left) {
  std::vector<graph_component> result;
  while (!left.empty()) {
    auto there = reached_from(out, *left.begin());
    auto back = reached_from(in, *left.begin());
    auto& added = result.emplace_back();
    for (size_t i = 0; i < out.size(); ++i)
      if (there[i] && back[i])
        added.push_back(static_cast<node_id>(i));
    for (auto id : added)
      left.erase(id);
  }
  return result;
}

/// Returns the endpoints of a new edge between two components: the pair of
/// nodes with the fewest edges that no network partition separates. Unset if
/// there is no such pair.
std::optional<std::pair<node_id, node_id>>
bridge_endpoints(const graph_component& a, const graph_component& b,
                 const adjacency& out, const partition_predicate& partitioned) {
  std::optional<std::pair<node_id, node_id>> result;
  auto least = std::numeric_limits<size_t>::max();
  for (auto i : a)
    for (auto j : b) {
      auto edges = out[static_cast<size_t>(i)].size()
                   + out[static_cast<size_t>(j)].size();
      if (edges < least && !partitioned(i, j)) {
        least = edges;
        result = {i, j};
      }
    }
  return result;
}

/// Inserts `id` unless it is present.
void add_sorted(std::vector<int64_t>& ids, node_id id) {
  auto i = std::ranges::lower_bound(ids, int64_t{id});
  if (i == ids.end() || *i != id)
    ids.insert(i, id);
}

/// Adds edges in both directions to reconnect the graph; see `edges_among`.
void heal(adjacency& out, adjacency& in, const std::set<node_id>& live_nodes,
          const partition_predicate& partitioned) {
  auto parts = strong_components(out, in, live_nodes);
  for (size_t i = 1; i < parts.size(); ++i)
    // Linking each component to its nearest reachable predecessor connects the
    // graph.
    for (size_t k = i; k-- > 0;) {
      auto ends = bridge_endpoints(parts[k], parts[i], out, partitioned);
      if (!ends)
        continue;
      auto [a, b] = *ends;
      for (auto [from, to] : {std::pair{a, b}, std::pair{b, a}}) {
        add_sorted(out[static_cast<size_t>(from)], to);
        add_sorted(in[static_cast<size_t>(to)], from);
      }
      break;
    }
}

/// Inserts `id` at the last position where it reaches both of its neighbors.
/// Returns false if there is none.
bool insert_into_ring(std::vector<node_id>& ring, node_id id,
                      const partition_predicate& partitioned) {
  for (auto i = ring.size(); i > 0; --i)
    if (!partitioned(ring[i - 1], id)
        && !partitioned(id, ring[i % ring.size()])) {
      ring.insert(ring.begin() + static_cast<std::ptrdiff_t>(i), id);
      return true;
    }
  return false;
}

/// Builds a ring greedily and removes its nodes from `left`.
std::vector<node_id> take_ring(std::vector<node_id>& left,
                               const partition_predicate& partitioned) {
  std::vector<node_id> ring{left.front()};
  left.erase(left.begin());
  // An insertion can make room for a node that was passed over.
  for (size_t size = 0; size != ring.size();) {
    size = ring.size();
    for (auto id : std::exchange(left, {}))
      if (!insert_into_ring(ring, id, partitioned))
        left.push_back(id);
  }
  return ring;
}

using directed_edges = std::vector<std::pair<node_id, node_id>>;

/// Returns the edges of a hierarchical all-reduce: one ring within each site,
/// and the rings across the sites. Returns none if there are no sites, or if a
/// network partition has forced `ring` out of the layout's order.
directed_edges site_edges(const ring_layout& layout,
                          const std::vector<node_id>& ring) {
  if (layout.sites.empty() || ring.empty() || ring != layout.sorted(ring))
    return {};
  directed_edges result;
  auto routes = layout.routes(ring);
  for (size_t i = 0; i < ring.size(); ++i)
    for (const auto& position : {routes[i].in_site, routes[i].across_sites})
      if (position.size > 1)
        result.emplace_back(ring[i], position.successor);
  return result;
}

directed_edges butterfly_edges(const std::vector<node_id>& ring) {
  directed_edges result;
  for (auto from : ring)
    for (auto to : ring)
      if (from != to)
        result.emplace_back(from, to);
  return result;
}

/// Adds the `needed` edges with a mixing weight of 0. Adds none of them if a
/// network partition blocks any.
void add_all_or_none(const directed_edges& needed,
                     const partition_predicate& partitioned,
                     std::vector<node_edges>& edges) {
  for (auto [from, to] : needed)
    if (partitioned(from, to))
      return;
  for (auto [from, to] : needed) {
    auto& out = edges[static_cast<size_t>(from)].out;
    auto& in = edges[static_cast<size_t>(to)].in;
    if (std::ranges::binary_search(out, to))
      continue;
    out.insert(std::ranges::lower_bound(out, to), to);
    in.insert(std::ranges::lower_bound(in, from, {}, &weighted_peer::id),
              {from, 0});
  }
}

/// Implements `edges_among` for a ring. A complete full graph means that the
/// protocol uses a butterfly all-reduce, so the view's graph is complete too.
std::vector<node_edges> ring_edges(const full_graph& all,
                                   const std::set<node_id>& live_nodes,
                                   const partition_predicate& partitioned) {
  auto left = all.layout.sorted({live_nodes.begin(), live_nodes.end()});
  std::vector<node_id> ring;
  // Build rings until the remaining nodes cannot form a larger one.
  while (left.size() > ring.size())
    if (auto next = take_ring(left, partitioned); next.size() > ring.size())
      ring = std::move(next);
  // A self weight of 0 marks the nodes that are outside of the ring.
  std::vector<node_edges> result(all.out.size(),
                                 {.in = {}, .out = {}, .self_weight = 0});
  for (size_t i = 0; i < ring.size(); ++i) {
    auto& own = result[static_cast<size_t>(ring[i])];
    if (ring.size() == 1)
      own.self_weight = 1;
    else
      own = {{{ring[(i + ring.size() - 1) % ring.size()], 0.5}},
             {ring[(i + 1) % ring.size()]},
             0.5};
  }
  auto is_complete = std::ranges::all_of(
    all.out, [&](const auto& out) { return out.size() + 1 == all.out.size(); });
  add_all_or_none(is_complete ? butterfly_edges(ring)
                              : site_edges(all.layout, ring),
                  partitioned, result);
  return result;
}

mixing_matrix view_mixing_matrix(const full_graph& all, const adjacency& in) {
  auto result = all.uniform || all.directed ? uniform_mixing(in)
                                            : metropolis_hastings_mixing(in);
  return all.lazy ? lazy_mixing(std::move(result)) : result;
}

} // namespace

std::vector<node_edges> edges_among(const full_graph& all,
                                    const std::set<node_id>& live_nodes,
                                    const partition_predicate& partitioned) {
  if (all.ring)
    return ring_edges(all, live_nodes, partitioned);
  auto out = edges_left(all.out, live_nodes, partitioned);
  auto in = edges_left(all.in, live_nodes, [&](node_id to, node_id from) {
    return partitioned(from, to);
  });
  if (all.heals)
    heal(out, in, live_nodes, partitioned);
  auto weights = view_mixing_matrix(all, in);
  std::vector<node_edges> result(out.size());
  for (size_t i = 0; i < out.size(); ++i) {
    auto& own = result[i];
    for (size_t k = 0; k < weights.graph[i].size(); ++k)
      own.in.push_back(
        {static_cast<node_id>(weights.graph[i][k]), weights.neighbors[i][k]});
    own.out.assign(out[i].begin(), out[i].end());
    own.self_weight = weights.self[i];
  }
  return result;
}

} // namespace caps
