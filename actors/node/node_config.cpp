// Helpers for the configuration that all nodes share (`training_config`) and
// for that of one node (`node_config`), and the weights of the nodes' gradients
// under which all training samples count equally.

#include "actors/node/node_config.hpp"

#include <algorithm>
#include <iterator>

namespace caps {

const task_description& describe_task(const task* model) {
  static const task_description none{.layout
                                     = std::make_shared<parameter_layout>()};
  return model != nullptr ? model->describe() : none;
}

std::optional<byzantine_attack>
node_config::attack_at(std::chrono::nanoseconds time) const {
  auto next = attacks.upper_bound(time);
  if (next == attacks.begin())
    return std::nullopt;
  return std::prev(next)->second;
}

void node_config::copy_changeable_settings(const node_config& from) {
  compute = from.compute;
  links = from.links;
  new_link = from.new_link;
  crash_at = from.crash_at;
  attacks = from.attacks;
}

bool training_config::is_synchronous() const {
  if (!servers.empty())
    return !protocol->servers().update_per_gradient;
  return communication.mode != communication_mode::async
         && !protocol->has_asynchronous_peers();
}

bool training_config::keeps_earlier_models() const {
  return times.is_enabled() && model != nullptr && is_synchronous()
         && (servers.size() > 1 || !describe_model().parts.empty());
}

node_config complete(node_config config, const node_environment& environment) {
  if (config.part.numel == 0)
    config.part = {0, environment.layout().numel()};
  if (!config.device)
    config.device = environment.options.device();
  return config;
}

std::vector<int64_t> shard_weights(const training_config& training,
                                   std::vector<int64_t> sizes) {
  if (std::ranges::count(sizes, 0) == std::ssize(sizes)) // no training set
    std::ranges::fill(sizes, 1);
  if (!training.describe_model().sums_loss)
    return sizes;
  // A summed loss already weights a gradient by the samples in its step. The
  // remaining factor is shard size / samples per step: the steps in one pass.
  auto batch_size = training.sampling.batch_size;
  auto steps_for = [n = training.accumulation_steps](int64_t batches) {
    return (batches + n - 1) / n;
  };
  for (auto& size : sizes) {
    if (batch_size == 0) { // the whole shard is one batch
      size = 1;
    } else if (training.sampling.drop_last) {
      size = std::max(size, batch_size); // In units of 1 / batch_size.
      auto batches = size / batch_size;
      size = size * steps_for(batches) / batches;
    } else {
      size = steps_for((size + batch_size - 1) / batch_size);
    }
  }
  return sizes;
}

} // namespace caps
