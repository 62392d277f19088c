#pragma once

#include "actors/node/protocol.hpp"

namespace caps {

/// NoLoCo (Kolehmainen et al., "NoLoCo: no-all-reduce low communication
/// training method for large models", 2025). After H local steps from its slow
/// weights s to w, a node takes an outer step with one random partner:
///
///     m <- alpha m + beta mean(w - s) + gamma (mean(s) - s)
///     w, s <- s + m
///
/// H, alpha, beta and gamma are the options `local_steps`, `outer_momentum`,
/// `outer_lr` and `gamma`, and m is the outer momentum.
///
/// The means are over the pair, and the last term keeps the replicas close. The
/// authors' code has gamma = beta. The paper's random pipeline routing does not
/// apply, because every node holds the whole model.
///
/// The pairs are those of `communication.kind = "random_matching"`, which all
/// nodes draw from the run's seed. Other group schedules give larger groups. A
/// node whose partner is absent or lost, or that has none, takes the outer step
/// alone. A late joiner copies s and m along with the parameters.
///
/// Cost per node and H steps: one message of two parameter vectors, s and
/// w - s, as in the authors' code.
std::unique_ptr<protocol_factory> noloco();

} // namespace caps
