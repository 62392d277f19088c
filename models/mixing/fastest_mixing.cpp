// Approximates the symmetric, non-negative mixing matrix that minimizes the
// second largest absolute eigenvalue, a convex problem (Boyd, Diaconis and
// Xiao, "Fastest mixing Markov chain on a graph", SIAM Review 2004). This is
// `topology.mixing = "fastest"`. The smaller that eigenvalue, the fewer
// averaging steps the nodes need to agree.

#include "models/mixing/fastest_mixing.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/random_stream.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <numeric>
#include <utility>

namespace caps {

namespace {

using numbers = std::vector<double>;

constexpr int subgradient_steps = 1000;
constexpr int subgradient_check_interval = 20;
/// Power iterations per eigenvector and subgradient step.
constexpr int power_iterations_per_step = 4;

/// Update rate of the weights' exponential moving average.
constexpr double weight_average_rate = 0.02;

/// The weight of an undirected edge.
struct weighted_edge {
  size_t a = 0;
  size_t b = 0;
  double weight = 0;
  /// Moving average of `weight`.
  double mean = 0;
};

/// The state of the subgradient method of `fastest_mixing`: one weight per
/// edge, and estimates of the two eigenvectors that limit the speed of mixing.
class weight_search {
public:
  explicit weight_search(const mixing_matrix& start)
    : nodes_(start.graph.size()), edges_at_(nodes_), second_(random_start()),
      last_(random_start()) {
    for_each_weight(start, [this](size_t i, size_t j, double weight) {
      if (j < i)
        return;
      edges_at_[i].push_back(edges_.size());
      edges_at_[j].push_back(edges_.size());
      edges_.push_back({i, j, weight, weight});
    });
  }

  /// Takes one subgradient step on the second largest absolute eigenvalue.
  void step(double length) {
    // The weights change little per step, so a few iterations from the previous
    // eigenvectors suffice.
    auto high = power_iterate(second_, 1);
    auto low = power_iterate(last_, -1);
    // Differentiate that eigenvalue with respect to each edge weight.
    const auto& eigenvector = high >= -low ? second_ : last_;
    auto sign = high >= -low ? 1.0 : -1.0;
    numbers subgradient;
    for (const auto& edge : edges_)
      subgradient.push_back(sign * (eigenvector[edge.a] - eigenvector[edge.b])
                            * (eigenvector[edge.a] - eigenvector[edge.b]));
    auto subgradient_norm = std::sqrt(std::inner_product(
      subgradient.begin(), subgradient.end(), subgradient.begin(), 0.0));
    if (subgradient_norm == 0)
      return;
    // Step, and then restore the constraints: no weight is negative, including
    // each node's own.
    for (size_t i = 0; i < edges_.size(); ++i)
      edges_[i].weight = std::max(
        0.0, edges_[i].weight + length * subgradient[i] / subgradient_norm);
    for (const auto& incident : edges_at_)
      project_row(incident);
    for (auto& edge : edges_)
      edge.mean += weight_average_rate * (edge.weight - edge.mean);
  }

  /// Writes the averaged weights to a matrix of the same graph. The raw
  /// iterates oscillate when several eigenvalues are tied.
  void write(mixing_matrix& to) const {
    for (const auto& edge : edges_) {
      set_weight(to, edge.a, edge.b, edge.mean);
      set_weight(to, edge.b, edge.a, edge.mean);
    }
  }

private:
  /// Returns a random start vector for power iteration.
  numbers random_start() const {
    random_stream stream{1};
    numbers result(nodes_);
    std::ranges::generate(result, [&] { return stream.normal(); });
    return result;
  }

  /// Refines `x` toward the eigenvector of the second largest eigenvalue, or of
  /// the smallest if `sign` is -1. Returns the eigenvalue estimate.
  double power_iterate(numbers& x, double sign) const {
    double value = 0;
    for (int pass = 0; pass < power_iterations_per_step; ++pass) {
      // Remove the constant eigenvector, whose eigenvalue is always 1, and
      // normalize.
      auto mean = std::accumulate(x.begin(), x.end(), 0.0)
                  / static_cast<double>(nodes_);
      double square = 0;
      for (auto& element : x) {
        element -= mean;
        square += element * element;
      }
      for (auto& element : x)
        element /= std::sqrt(square);
      // Multiply by W, and estimate the eigenvalue by the Rayleigh quotient.
      auto next = x;
      for (const auto& edge : edges_) {
        auto flow = edge.weight * (x[edge.b] - x[edge.a]);
        next[edge.a] += flow;
        next[edge.b] -= flow;
      }
      value = std::inner_product(x.begin(), x.end(), next.begin(), 0.0);
      // Iterate with (I + W)/2 or (I - W)/2. They have no negative eigenvalues,
      // so the wanted end of the spectrum dominates.
      for (size_t i = 0; i < nodes_; ++i)
        x[i] = (x[i] + sign * next[i]) / 2;
    }
    return value;
  }

  /// Lowers a node's edge weights equally, clamping at zero, until they sum to
  /// at most 1.
  void project_row(const std::vector<size_t>& incident) {
    for (;;) {
      double sum = 0;
      double least = 1;
      double count = 0;
      for (auto i : incident)
        if (auto weight = edges_[i].weight; weight > 0) {
          sum += weight;
          least = std::min(least, weight);
          ++count;
        }
      constexpr double tolerance = 1e-12;
      if (sum <= 1 + tolerance)
        return;
      auto less = std::min(least, (sum - 1) / count);
      for (auto i : incident)
        edges_[i].weight = std::max(0.0, edges_[i].weight - less);
    }
  }

  size_t nodes_;
  std::vector<weighted_edge> edges_;
  /// Edge indices of each node.
  std::vector<std::vector<size_t>> edges_at_;
  /// Eigenvector estimates for the second largest and the smallest eigenvalue.
  numbers second_;
  numbers last_;
};

} // namespace

mixing_matrix fastest_mixing(adjacency graph) {
  int64_t ends = 0;
  for (const auto& senders : graph)
    ends += static_cast<int64_t>(senders.size());
  if (ends / 2 > fastest_mixing_edges_max)
    throw input_error(fmt::format(
      "fastest mixing supports graphs of up to {} edges, but this one has {}",
      fastest_mixing_edges_max, ends / 2));
  auto best = metropolis_hastings_mixing(std::move(graph));
  if (best.graph.size() < 3)
    return best;
  auto factor = contraction_factor(best);
  auto candidate = best;
  weight_search search{best};
  // A subgradient step may make the matrix worse, so measure it at intervals
  // and keep the best one.
  for (int k = 1; k <= subgradient_steps; ++k) {
    search.step(0.05 / std::sqrt(static_cast<double>(k)));
    if (k % subgradient_check_interval != 0)
      continue;
    search.write(candidate);
    if (auto found = contraction_factor(candidate); found < factor) {
      factor = found;
      best = candidate;
    }
  }
  return best;
}

} // namespace caps
