// Selects a subset of a model's tensors, with one flag per tensor. Its main use
// is to mark the tensors that got no gradient.

#include "models/tensor/tensor_mask.hpp"

#include <algorithm>

namespace caps {

namespace {

bool has_flag(const tensor_mask& mask, size_t index) {
  return index < mask.size() && mask[index];
}

} // namespace

void intersect(tensor_mask& mask, const tensor_mask& other) {
  for (size_t i = 0; i < mask.size(); ++i)
    mask[i] = mask[i] && has_flag(other, i);
}

tensor_mask zeros_among(tensor_mask mask, const parameter_layout& layout,
                        const at::Tensor& flat) {
  mask.resize(layout.entries().size());
  for (size_t i = 0; i < mask.size(); ++i)
    if (const auto& entry = layout.entries()[i]; mask[i])
      mask[i] = !flat.narrow(0, entry.offset, entry.numel).any().item<bool>();
  return mask;
}

void zero_tensors(const tensor_mask& mask, const parameter_layout& layout,
                  const at::Tensor& flat) {
  for (size_t i = 0; i < layout.entries().size(); ++i)
    if (const auto& entry = layout.entries()[i]; has_flag(mask, i))
      flat.narrow(0, entry.offset, entry.numel).zero_();
}

tensor_mask mask_of_part(const tensor_mask& mask, const parameter_layout& whole,
                         int64_t offset, int64_t numel) {
  tensor_mask result;
  for (size_t i = 0; i < whole.entries().size(); ++i)
    if (const auto& entry = whole.entries()[i];
        std::max(entry.offset, offset)
        < std::min(entry.offset + entry.numel, offset + numel))
      result.push_back(has_flag(mask, i));
  return result;
}

} // namespace caps
