#pragma once

#include "actors/node/protocol.hpp"
#include "actors/protocols/local_update/round_rule.hpp"

#include <memory>

namespace caps {

/// Returns a peer that ends each round with a ring all-reduce of the
/// parameters.
std::unique_ptr<protocol> make_ring_rounds(node_context& node,
                                           const round_schedule& schedule,
                                           std::unique_ptr<round_rule> rule);

} // namespace caps
