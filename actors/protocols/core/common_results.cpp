// Lets the nodes of a simulation share a vector that all of them would compute.

#include "actors/protocols/core/common_results.hpp"

#include "actors/node/node_context.hpp"
#include "models/tensor/memory_traffic.hpp"

#include <algorithm>
#include <utility>

namespace caps {

namespace {

bool is_same_input(const at::Tensor& first, const at::Tensor& second) {
  auto is_scalar = [](const at::Tensor& value) {
    return value.defined() && value.dim() == 0;
  };
  return first.is_same(second)
         || (is_scalar(first) && is_scalar(second) && first.equal(second));
}

} // namespace

at::Tensor common_results::of(const node_context& node, size_t nodes,
                              std::vector<at::Tensor> inputs,
                              const std::function<at::Tensor()>& compute) {
  auto* shared = node.communication().common_results.get();
  if (shared == nullptr)
    return compute();
  std::lock_guard lock{shared->mutex_};
  auto& latest = shared->latest_;
  if (latest.takers_left == 0
      || !std::ranges::equal(inputs, latest.inputs, is_same_input)) {
    latest = {};
    memory_traffic_scope counted{&latest.memory_traffic};
    latest.result = compute();
    latest.inputs = std::move(inputs);
    latest.takers_left = nodes;
  }
  count_memory_traffic(latest.memory_traffic);
  // A node may write to its result.
  return --latest.takers_left > 0 ? latest.result.clone()
                                  : std::exchange(latest, {}).result;
}

} // namespace caps
