#pragma once

#include "actors/node/protocol.hpp"

namespace caps {

/// Synchronous data-parallel SGD, as in PyTorch's DistributedDataParallel (Li
/// et al., "PyTorch Distributed: experiences on accelerating data parallel
/// training", VLDB 2020). A ring or butterfly all-reduce computes the mean of
/// all gradients, which is unweighted by default. Every node applies its
/// optimizer to that mean.
///
/// The CaPS compressor skips blocks of a gradient that would barely change the
/// weights. They count as zero in the mean. A partial sum omits a block if all
/// nodes in that sum have skipped it. Quantizers and PowerSGD are all-reduced
/// too. Other compressors and robust aggregation use an all-gather instead.
///
/// Cost per node and step: 2 (n - 1) messages, which together have the size of
/// 2 (n - 1) / n gradients. An all-gather sends n - 1 compressed gradients.
std::unique_ptr<protocol_factory> allreduce_sgd();

} // namespace caps
