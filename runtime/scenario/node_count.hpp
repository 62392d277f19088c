#pragma once

// `nodes.count` covers only the training nodes. These functions also count the
// nodes that the protocol adds.

#include "runtime/scenario/scenario.hpp"

#include <cstdint>

namespace caps {

/// Returns the number of site aggregators, the nodes between the clients and
/// the server of a hierarchical federated protocol. They are numbered after the
/// server.
inline int64_t count_sites(const scenario& scenario) {
  auto rounds = scenario.protocol.factory()->servers().rounds;
  return rounds ? rounds->sites : 0;
}

/// Returns the number of training nodes, servers and site aggregators.
inline int64_t count_all_nodes(const scenario& scenario) {
  return scenario.nodes + scenario.protocol.factory()->servers().servers
         + count_sites(scenario);
}

} // namespace caps
