// Creates each built-in protocol with its default options. The source file that
// defines a function starts with a description of its algorithm.

#pragma once

#include "actors/node/protocol.hpp"

#include <memory>

namespace caps {

// -- gossip/ ------------------------------------------------------------------

std::unique_ptr<protocol_factory> ad_psgd();
std::unique_ptr<protocol_factory> choco_sgd();
std::unique_ptr<protocol_factory> d_squared();
std::unique_ptr<protocol_factory> exact_diffusion();
std::unique_ptr<protocol_factory> dsgd();
std::unique_ptr<protocol_factory> gossip_sgd();
std::unique_ptr<protocol_factory> gradient_tracking();
std::unique_ptr<protocol_factory> push_sum();
std::unique_ptr<protocol_factory> sparta();

// -- allreduce/ ---------------------------------------------------------------

std::unique_ptr<protocol_factory> allreduce_sgd();

// -- primal_dual/ -------------------------------------------------------------

std::unique_ptr<protocol_factory> c_admm();
std::unique_ptr<protocol_factory> pdmm_isvr();
std::unique_ptr<protocol_factory> admm_isvr();
std::unique_ptr<protocol_factory> pdmm_sgd();
std::unique_ptr<protocol_factory> admm_sgd();

// -- server/ ------------------------------------------------------------------

std::unique_ptr<protocol_factory> async_sgd();
std::unique_ptr<protocol_factory> ringmaster_asgd();
std::unique_ptr<protocol_factory> sync_sgd();

// -- local_update/ ------------------------------------------------------------

std::unique_ptr<protocol_factory> async_diloco();
std::unique_ptr<protocol_factory> diloco();
std::unique_ptr<protocol_factory> easgd();
std::unique_ptr<protocol_factory> local_sgd();
std::unique_ptr<protocol_factory> noloco();
std::unique_ptr<protocol_factory> slowmo();
std::unique_ptr<protocol_factory> streaming_diloco();

// -- sparse/ ------------------------------------------------------------------

std::unique_ptr<protocol_factory> demo();
std::unique_ptr<protocol_factory> sparseloco();

// -- federated/ ---------------------------------------------------------------

std::unique_ptr<protocol_factory> fedavg();
std::unique_ptr<protocol_factory> fedbuff();
std::unique_ptr<protocol_factory> fedprox();
std::unique_ptr<protocol_factory> hierarchical_fedavg();
std::unique_ptr<protocol_factory> scaffold();

} // namespace caps
