// Provides the initial parameters and buffers of each node. If all nodes start
// alike, the tensors are drawn once and shared read-only, to save memory.
// `release` drops this copy, which `of` draws again if needed.

#include "actors/node/model/initial_weights.hpp"

#include "messages/base/random_stream.hpp"

#include <ATen/CPUGeneratorImpl.h>
#include <ATen/ops/empty.h>
#include <ATen/ops/zeros.h>

namespace caps {

namespace {

/// @param owner the node to initialize; `no_node` for the common initialization
preset_weights draw(const training_config& training, node_id owner) {
  const auto& layout = training.layout();
  preset_weights result;
  result.buffers = at::zeros({layout.buffer_numel()}, training.options);
  if (training.model == nullptr) {
    result.weights = at::empty({0}, training.options);
  } else if (training.start_weights.defined()) {
    result.weights = training.start_weights.to(training.options);
  } else {
    result.weights = at::empty({layout.numel()}, training.options);
    auto generator = at::detail::createCPUGenerator(
      derive_seed(training.seed, owner, "initial parameters"));
    training.model->initialize(training.start, generator, result.weights,
                               result.buffers);
  }
  if (training.start_buffers.defined())
    result.buffers.copy_(training.start_buffers);
  return result;
}

} // namespace

preset_weights initial_weights::of(const training_config& training,
                                   node_id id) {
  if (!training.shared_init && !training.start_weights.defined())
    return draw(training, id);
  std::lock_guard guard{mutex_};
  if (!common_.weights.defined())
    common_ = draw(training, no_node);
  return common_;
}

void initial_weights::release() {
  std::lock_guard guard{mutex_};
  common_ = {};
}

at::Tensor initial_weights::zeros(const training_config& training) {
  std::lock_guard guard{mutex_};
  if (!zeros_.defined())
    zeros_ = at::zeros({training.layout().numel()}, training.options);
  return zeros_;
}

} // namespace caps
