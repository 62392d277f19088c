// Local SGD (Stich, "Local SGD converges fast and communicates little", ICLR
// 2019), or FedAvg (McMahan et al., AISTATS 2017) when run with a server.
// Nodes average their parameters every H local steps (the option
// `local_steps`). Peers use the mixing matrix, which gives the exact mean on a
// complete graph, or a ring all-reduce. Optimizer state stays local.
//
// Cost per node and H steps: one parameter vector per neighbor; with servers,
// one pseudo-gradient sent and one parameter vector received.

#include "actors/protocols/presets/built_in_factories.hpp"

#include "actors/protocols/presets/local_rounds.hpp"

namespace caps {

std::unique_ptr<protocol_factory> local_sgd() {
  // Without an outer optimizer, the mean itself becomes the next parameters.
  return local_rounds("local_sgd", nullptr);
}

} // namespace caps
