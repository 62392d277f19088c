// Averages a peer's vector with those of its neighbors, some of which may be
// missing.

#pragma once

#include "actors/node/node_context.hpp"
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

/// Averages with the mixing matrix over the in-neighbors marked `active`. The
/// weights of the others go to the node itself. That keeps a symmetric matrix
/// doubly stochastic, provided that both ends of an edge leave each other out.
/// Unlike `average_received`, it can work in place, and does not sum in id
/// order.
/// @param next output; may alias `own`
void average_active(const node_context& context, const at::Tensor& own,
                    const std::vector<at::Tensor>& received,
                    const std::vector<bool>& active, const at::Tensor& next,
                    const aggregation_rule& rule = {});

} // namespace caps
