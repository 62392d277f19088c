#include "actors/node/node_config.hpp"

#include <algorithm>

namespace caps {

node_config complete(node_config own, const node_environment& environment) {
  if (own.part.numel == 0)
    own.part = {0, environment.model->layout().numel()};
  if (own.updates_per_epoch == 0)
    own.updates_per_epoch = environment.steps_per_epoch;
  if (!own.device)
    own.device = environment.options.device();
  return own;
}

std::vector<int64_t> shard_weights(const node_environment& environment,
                                   std::vector<int64_t> sizes) {
  if (!environment.model->sums_loss())
    return sizes;
  auto batch_size = environment.sampling.batch_size;
  for (auto& size : sizes) {
    if (batch_size == 0)
      size = 1;
    else if (environment.sampling.drop_last)
      size = std::max(size, batch_size); // In units of 1 / batch_size.
    else
      size = (size + batch_size - 1) / batch_size;
  }
  return sizes;
}

} // namespace caps
