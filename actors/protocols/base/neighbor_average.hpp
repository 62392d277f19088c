#pragma once

#include "actors/node/protocol.hpp"
#include "models/rules/aggregation.hpp"

#include <ATen/core/Tensor.h>

#include <vector>

namespace caps {

/// Averages a node's vector with those of the in-neighbors marked `fresh`. Uses
/// the mixing matrix, with the weight of missing neighbors added to the node's
/// own, or the schedule's weights if it averages in groups. Sums in node id
/// order, so equal inputs and weights give bit-identical results on all nodes.
/// @param step local step after which the vectors were sent; negative before
///   the first step
/// @param received one vector per in-neighbor, each shaped like `own`
/// @param next output; must not alias an input
/// @param rule may replace the weighted mean
void average_received(const node_context& context, int64_t step,
                      const at::Tensor& own,
                      const std::vector<at::Tensor>& received,
                      const std::vector<bool>& fresh, const at::Tensor& next,
                      const aggregation_rule& rule = {});

/// Checks every exchange of a peer in one round of the schedule.
/// @throws input_error if it has too few vectors for `rule`
void check_aggregation(const aggregation_rule& rule, const node_setting& node);

} // namespace caps
