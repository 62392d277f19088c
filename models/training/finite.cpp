#include "models/training/finite.hpp"

namespace caps {

bool buffers_are_finite(const task& model, const at::Tensor& buffers) {
  if (buffers.numel() == 0)
    return true;
  auto values = buffers.cpu();
  auto valid = values.isfinite();
  if (const auto& start = model.describe().start.buffers; start.defined())
    valid.logical_or_(values.eq(start));
  return valid.all().item<bool>();
}

} // namespace caps
