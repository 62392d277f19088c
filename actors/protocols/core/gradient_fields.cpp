// The fields that travel along with a gradient: a mask of the parameter tensors
// that have no gradient (such as unused layers), and the count of samples or
// tokens that weights it in a mean. Also declares the option that clips the
// averaged gradient.

#include "actors/protocols/core/gradient_fields.hpp"

#include "actors/node/protocol.hpp"
#include "messages/base/errors.hpp"

#include <ATen/ops/tensor.h>

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <iterator>

namespace caps {

bool has_any(const tensor_mask& mask) {
  return std::ranges::contains(mask, true);
}

void set_missing(named_values& values, const tensor_mask& missing) {
  if (!has_any(missing))
    return;
  std::vector<uint8_t> flags(missing.begin(), missing.end());
  values.set({missing_field, at::tensor(flags, at::kByte)});
}

tensor_mask missing_in(const named_values& values,
                       const parameter_layout& layout) {
  const auto* field = values.find(missing_field);
  if (field == nullptr)
    return {};
  auto tensors = std::ssize(layout.entries());
  if (field->scalar_type() != at::kByte || field->dim() != 1
      || field->numel() != tensors)
    throw error(fmt::format("the mask of missing gradients must be uint8 [{}], "
                            "but is {}",
                            tensors, describe_tensor(*field)));
  auto flags = field->cpu().contiguous();
  const auto* first = flags.data_ptr<uint8_t>();
  return tensor_mask(first, first + tensors);
}

double count_in(const named_values& values) {
  auto count = values.scalar(count_field);
  if (!std::isfinite(count) || count < 0)
    throw error(
      fmt::format("cannot weight a gradient by a count of {}", count));
  return count;
}

void describe_max_grad_norm(option_visitor& visitor, double& max_norm) {
  visitor.real("max_grad_norm", max_norm, non_negative(),
               "clip the averaged gradient to this L2 norm, as "
               "clip_grad_norm_ does with DDP; 0 disables clipping");
  visitor.declare_part(clipping_part{"max_grad_norm", max_norm});
}

} // namespace caps
