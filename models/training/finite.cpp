// Detects NaN and infinity in a model's buffers, such as BatchNorm statistics.
// The training loss does not depend on those, so it would not reveal that such
// a model has diverged.

#include "models/training/finite.hpp"

namespace caps {

bool buffers_are_finite(const task& model, const at::Tensor& buffers) {
  if (buffers.numel() == 0)
    return true;
  auto values = buffers.cpu();
  auto valid = values.isfinite();
  // Accept values that still equal their initial ones, such as a mask's -inf.
  if (const auto& start = model.describe().start.buffers; start.defined())
    valid.logical_or_(values.eq(start));
  return valid.all().item<bool>();
}

} // namespace caps
