#pragma once

#include "models/mixing/mixing.hpp"

namespace caps {

/// Maximum number of edges that `fastest_mixing` accepts.
constexpr int64_t fastest_mixing_edges_max = 200'000;

/// Approximates the symmetric, non-negative mixing matrix that minimizes the
/// second largest absolute eigenvalue, a convex problem (Boyd, Diaconis and
/// Xiao, "Fastest mixing Markov chain on a graph", SIAM Review 2004). Runs
/// 1,000 projected subgradient steps from the Metropolis-Hastings weights and
/// never returns a worse matrix. Deterministic; takes a few seconds on the
/// largest graphs. Planning calls it once, if `topology.mixing` asks for it.
/// @throws input_error if the graph is directed, disconnected, or has more than
///   `fastest_mixing_edges_max` edges
mixing_matrix fastest_mixing(adjacency graph);

} // namespace caps
