#include "actors/node/node_config.hpp"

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
  auto batch_size = environment.sampling.batch_size;
  if (environment.model->sums_loss())
    for (auto& size : sizes)
      size = batch_size == 0 ? 1 : (size + batch_size - 1) / batch_size;
  return sizes;
}

} // namespace caps
