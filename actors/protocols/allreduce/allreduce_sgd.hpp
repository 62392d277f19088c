#pragma once

#include "actors/node/protocol.hpp"

namespace caps {

/// Synchronous data-parallel SGD, as in PyTorch's DistributedDataParallel (Li
/// et al., "PyTorch Distributed: experiences on accelerating data parallel
/// training", VLDB 2020). Every node applies its optimizer to the unweighted
/// mean of all gradients, which a ring or butterfly all-reduce computes.
///
/// With CaPS, the blocks that a node skips count as zero in the mean, and a
/// message omits those that all of its terms skip. Quantizers and PowerSGD are
/// all-reduced too. Other compressors and robust aggregation use an all-gather
/// instead.
///
/// Cost per node and step: 2 (n - 1) messages, 2 (n - 1) / n gradients in all;
/// with an all-gather, n - 1 compressed gradients.
std::unique_ptr<protocol_factory> allreduce_sgd();

} // namespace caps
