#include "models/training/finite.hpp"

namespace caps {

bool buffers_are_finite(const net& model, const at::Tensor& buffers) {
  if (buffers.numel() == 0)
    return true;
  auto values = buffers.cpu();
  auto valid = values.isfinite();
  if (auto start = model.start(); start != nullptr && start->buffers.defined())
    valid.logical_or_(values.eq(start->buffers));
  return valid.all().item<bool>();
}

} // namespace caps
