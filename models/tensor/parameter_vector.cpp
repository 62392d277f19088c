// Stores a node's parameters, gradients and buffers as contiguous tensors.
// `buffers_` holds the buffers that nodes average, such as BatchNorm
// statistics. `local_` holds the others: first the counters, then the tensors
// that never leave the node, such as personal parameters.

#include "models/tensor/parameter_vector.hpp"

#include "models/tensor/range_copy.hpp"

#include <ATen/core/grad_mode.h>
#include <ATen/ops/cat.h>
#include <ATen/ops/zeros_like.h>
#include <c10/util/strides.h>

#include <utility>

namespace caps {

namespace {

/// A contiguous view in one operation (narrow and view would take two).
at::Tensor view_of(const at::Tensor& flat, const std::vector<int64_t>& shape,
                   int64_t offset) {
  return flat.as_strided(shape, c10::contiguous_strides(shape),
                         flat.storage_offset() + offset);
}

template <class Entries>
std::vector<at::Tensor> views_of(const Entries& entries,
                                 const at::Tensor& flat) {
  at::NoGradGuard no_grad;
  std::vector<at::Tensor> result;
  result.reserve(entries.size());
  for (const auto& entry : entries)
    result.push_back(view_of(flat, entry.shape, entry.offset));
  return result;
}

} // namespace

parameter_vector::parameter_vector(
  std::shared_ptr<const parameter_layout> layout, at::Tensor weights,
  at::Tensor buffers)
  : parameter_vector(std::move(layout), weights, at::zeros_like(weights),
                     std::move(buffers)) {}

parameter_vector::parameter_vector(
  std::shared_ptr<const parameter_layout> layout, at::Tensor weights,
  at::Tensor gradient, at::Tensor buffers)
  : layout_(std::move(layout)), weights_(std::move(weights)),
    gradient_(std::move(gradient)), buffers_(buffers),
    local_(0, buffers.options()) {
  if (auto averaged = layout_->averaged_numel(); averaged < buffers.numel()) {
    buffers_ = flat_buffer{buffers.slice(0, 0, averaged)};
    local_ = flat_buffer{buffers.slice(0, averaged)};
  }
}

at::Tensor parameter_vector::counters() const {
  return local_.read().slice(0, 0, layout_->counter_numel()).clone();
}

void parameter_vector::set_counters(const at::Tensor& values) {
  local_.writable().slice(0, 0, layout_->counter_numel()).copy_(values);
}

at::Tensor parameter_vector::all_buffers() const {
  if (local_.read().numel() == 0)
    return buffers_.read();
  return buffers_.read().numel() == 0
           ? local_.read()
           : at::cat({buffers_.read(), local_.read()});
}

at::Tensor keep_counters(const parameter_layout& layout, at::Tensor mean,
                         const at::Tensor& first) {
  for (const auto& buffer : layout.buffers())
    if (!buffer.is_averageable
        || (buffer.policy == tensor_policy::local && !buffer.is_private))
      mean.narrow(0, buffer.offset, buffer.numel)
        .copy_(first.narrow(0, buffer.offset, buffer.numel));
  copy_range(first, layout.attribute_offset(), mean, layout.attribute_offset(),
             layout.attribute_numel());
  return mean;
}

std::vector<at::Tensor> parameter_views(const parameter_layout& layout,
                                        const at::Tensor& flat) {
  return views_of(layout.entries(), flat);
}

std::vector<at::Tensor> buffer_views(const parameter_layout& layout,
                                     const at::Tensor& flat) {
  return views_of(layout.buffers(), flat);
}

} // namespace caps
