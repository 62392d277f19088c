#pragma once

#include "actors/node/protocol.hpp"

namespace caps {

/// D^2 (Tang et al. 2018): D-SGD with a correction from the previous step that
/// removes the bias caused by non-IID data. Requires a symmetric mixing matrix
/// with all eigenvalues above -1/3 (`topology.lazy` ensures this bound) and an
/// exchange on every edge in every step.
///
/// Cost per node and step: one parameter vector per neighbor.
std::unique_ptr<protocol_factory> d_squared();

/// Exact diffusion (Yuan, Ying, Zhao and Sayed, "Exact diffusion for
/// distributed optimization and learning", IEEE Transactions on Signal
/// Processing 2019):
///
///     psi = w - mu g(w)              adapt
///     phi = psi + w - previous psi   correct
///     w = sum_j abar_ij phi_j        combine, with abar = (I + A)/2
///
/// Here w is the parameters, mu the learning rate, and A the mixing matrix.
/// This is D^2 with lazy mixing weights, so it works on any undirected graph.
/// The cost is that of D^2.
std::unique_ptr<protocol_factory> exact_diffusion();

} // namespace caps
