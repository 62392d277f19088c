// The default loss of models written in C++, and the summary of a model's size
// and cost for the reference documentation.

#include "models/nets/net.hpp"

#include <ATen/ops/cross_entropy_loss.h>

namespace caps {

at::Tensor net::loss(const at::Tensor& output, const at::Tensor& target) const {
  return at::cross_entropy_loss(output.flatten(0, -2), target.flatten());
}

net_summary summarize(const net& model, at::ScalarType dtype) {
  auto size = static_cast<int64_t>(c10::elementSize(dtype));
  const auto& layout = model.layout();
  return {.parameters = layout.numel(),
          .buffers = layout.buffer_numel(),
          .bytes = (layout.numel() + layout.buffer_numel()) * size,
          .multiply_adds = model.multiply_adds()};
}

} // namespace caps
