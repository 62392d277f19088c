// Mixing matrices: the weights with which each node averages its own and its
// neighbors' models.

#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace caps {

/// The in-neighbors of each node, without self-loops or duplicates. Lists need
/// not be sorted, and are asymmetric in a directed graph.
using adjacency = std::vector<std::vector<int64_t>>;

/// A sparse mixing matrix W for decentralized averaging. Node i weights its own
/// parameters by `self[i]` and those of node `graph[i][k]` by
/// `neighbors[i][k]`.
struct mixing_matrix {
  adjacency graph;
  std::vector<double> self;
  std::vector<std::vector<double>> neighbors;
};

/// Calls `f(i, j, weight)` for each edge from j to i.
template <class F>
void for_each_weight(const mixing_matrix& w, F f) {
  for (size_t i = 0; i < w.graph.size(); ++i)
    for (size_t k = 0; k < w.graph[i].size(); ++k)
      f(i, static_cast<size_t>(w.graph[i][k]), w.neighbors[i][k]);
}

/// Returns the published D-SGD weights: 1/(E + 1) for a node and each of its E
/// neighbors. Doubly stochastic only on regular graphs.
mixing_matrix uniform_mixing(adjacency graph);

/// Returns the Metropolis-Hastings weights (Xiao and Boyd 2004). An edge
/// between nodes with E_i and E_j neighbors gets 1/(1 + max(E_i, E_j)), and
/// each node keeps the rest. The matrix is symmetric and doubly stochastic.
/// @throws input_error if the graph is directed
mixing_matrix metropolis_hastings_mixing(adjacency graph);

/// Sets W_ij to `weight` in [0, 1] and adjusts W_ii so that the row sums to 1.
/// W_ii may become negative; call `check_weights` after setting all weights.
/// @throws input_error if there is no edge from j to i
void set_weight(mixing_matrix& weights, size_t i, size_t j, double weight);

/// Throws `input_error` naming a node whose self weight is negative.
void check_weights(const mixing_matrix& weights);

/// Returns the lazy matrix (I + W)/2. It mixes half as fast, but has no
/// negative eigenvalues if W is symmetric, which suits D^2.
mixing_matrix lazy_mixing(mixing_matrix weights);

/// Returns W_ij for i != j, or 0 if there is no such edge.
double weight_between(const mixing_matrix& weights, size_t i, size_t j);

/// Returns a mask of the nodes reachable from `start`, including itself.
/// @pre all node ids in `graph` are valid
std::vector<bool> reached_from(const adjacency& graph, int64_t start);

/// Throws `input_error` for an invalid node id, a self-loop or a duplicate
/// edge.
void check_adjacency(const adjacency& graph);

/// Throws `input_error` naming a node unless the graph is strongly connected.
void check_connected(const adjacency& graph);

/// Throws `input_error` naming the worst row or column unless all sum to 1
/// within 1e-9. Only then does mixing preserve the global mean, so that
/// D-SGD minimizes the total loss.
void check_doubly_stochastic(const mixing_matrix& weights);

/// Throws `input_error` naming two nodes unless W is symmetric within 1e-9.
void check_symmetric(const mixing_matrix& weights);

/// Returns the worst-case factor by which one mixing step shrinks the consensus
/// distance, in the norm weighted by the stationary distribution. This is the
/// second largest absolute eigenvalue for symmetric weights and for uniform
/// weights on an undirected graph, and the second largest singular value for
/// other doubly stochastic matrices. Returns 0 for a single node.
///
/// Uses deterministic Lanczos iteration with about sqrt(1/spectral_gap) passes
/// over the edges.
/// @param work_max limit on node and edge visits; the default allows about ten
///   seconds, or a ring of 30,000 nodes
/// @throws input_error for any other kind of matrix, or if `work_max` is
///   exceeded
double contraction_factor(const mixing_matrix& weights,
                          int64_t work_max = 2'000'000'000);

/// Returns 1 - `contraction_factor`: 1 if one step reaches consensus, near 0 if
/// mixing is slow.
double spectral_gap(const mixing_matrix& weights);

/// Returns the smallest eigenvalue, from -1 to 1, and 1 for a single node. It
/// costs as much as `contraction_factor`.
/// @throws input_error unless the weights are symmetric and doubly stochastic,
///   or uniform on an undirected graph
double smallest_eigenvalue(const mixing_matrix& weights);

} // namespace caps
