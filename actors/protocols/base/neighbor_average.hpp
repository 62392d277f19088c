#pragma once

#include "actors/node/node_context.hpp"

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
void average_received(const node_context& context, int64_t step,
                      const at::Tensor& own,
                      const std::vector<at::Tensor>& received,
                      const std::vector<bool>& fresh, const at::Tensor& next);

} // namespace caps
