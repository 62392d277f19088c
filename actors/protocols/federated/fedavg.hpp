#pragma once

#include "actors/node/protocol.hpp"

#include <memory>

namespace caps {

/// Federated averaging (McMahan et al., AISTATS 2017, algorithm 1) with a
/// server optimizer (FedOpt: Reddi et al., ICLR 2021, algorithm 1). The sampled
/// clients train from the global model x and end at y_i. With weights p_i that
/// sum to 1 over the round's uploads, the server optimizer takes one step with
/// the pseudo-gradient
///
///     sum_i p_i (x - y_i)
///
/// SGD with learning rate 1 gives FedAvg, momentum gives FedAvgM (Hsu et al.
/// 2019), and Adam without bias correction gives FedAdam.
std::unique_ptr<protocol_factory> fedavg();

} // namespace caps
