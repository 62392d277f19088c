// Local SGD (Stich, "Local SGD converges fast and communicates little", ICLR
// 2019), or FedAvg (McMahan et al., AISTATS 2017) when run with a server.

#include "actors/protocols/local_update/local_sgd.hpp"

#include "actors/protocols/presets/local_rounds.hpp"

namespace caps {

std::unique_ptr<protocol_factory> local_sgd() {
  // Without an outer optimizer, the mean itself becomes the next parameters.
  return local_rounds("local_sgd", nullptr);
}

} // namespace caps
