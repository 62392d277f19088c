#include "actors/node/initial_weights.hpp"

#include "messages/base/random_stream.hpp"

#include <ATen/CPUGeneratorImpl.h>
#include <ATen/ops/empty.h>
#include <ATen/ops/zeros.h>

namespace caps {

namespace {

/// @param owner the node to initialize; `no_node` for the common initialization
preset_weights draw(const node_environment& environment, node_id owner) {
  const auto& layout = environment.model->layout();
  preset_weights result;
  result.buffers = at::zeros({layout.buffer_numel()}, environment.options);
  if (environment.start_weights.defined()) {
    result.weights = environment.start_weights.to(environment.options);
  } else {
    result.weights = at::empty({layout.numel()}, environment.options);
    auto generator = at::detail::createCPUGenerator(
      derive_seed(environment.seed, owner, "initial parameters"));
    initialize(layout, environment.start, generator, result.weights,
               result.buffers);
  }
  if (environment.start_buffers.defined())
    result.buffers.copy_(environment.start_buffers);
  return result;
}

} // namespace

preset_weights initial_weights::of(const node_environment& environment,
                                   node_id id) {
  if (!environment.shared_init && !environment.start_weights.defined())
    return draw(environment, id);
  std::lock_guard guard{mutex_};
  if (!common_.weights.defined())
    common_ = draw(environment, no_node);
  return common_;
}

void initial_weights::release() {
  std::lock_guard guard{mutex_};
  common_ = {};
}

at::Tensor initial_weights::zeros(const node_environment& environment) {
  std::lock_guard guard{mutex_};
  if (!zeros_.defined())
    zeros_
      = at::zeros({environment.model->layout().numel()}, environment.options);
  return zeros_;
}

} // namespace caps
