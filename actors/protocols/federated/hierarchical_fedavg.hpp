#pragma once

#include "actors/node/protocol.hpp"

#include <memory>

namespace caps {

/// HierFAVG (Liu et al., ICC 2020, algorithm 1): `fedavg` on two levels. Each
/// site aggregator runs `site_rounds` (kappa_2) rounds of FedAvg with its own
/// clients, which take kappa_1 local steps in each, as set by `local_steps` or
/// `local_epochs`. The server then averages the sites' models, weighted by the
/// samples of their clients.
///
/// In a round, the server exchanges two models with each site, and a site
/// 2 kappa_2 with each of its clients.
std::unique_ptr<protocol_factory> hierarchical_fedavg();

} // namespace caps
