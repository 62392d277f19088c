#pragma once

#include "actors/node/protocol.hpp"
#include "actors/protocols/local_update/round_rule.hpp"
#include "models/rules/aggregation.hpp"

#include <memory>

namespace caps {

/// Returns a peer that ends each round by averaging its parameters with those
/// of its neighbors.
///
/// Neighbors that sent nothing since the last average are excluded, because
/// their parameters are a round old. Sums run in node id order, so all nodes of
/// a complete graph get bit-identical results.
std::unique_ptr<protocol>
make_neighbor_rounds(node_context& node, const round_schedule& schedule,
                     const aggregation_rule& aggregation,
                     std::unique_ptr<round_rule> rule);

} // namespace caps
