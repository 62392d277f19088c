// Converts between a node's flat vectors and a PyTorch state dictionary.

#pragma once

#include "models/io/safetensors.hpp"
#include "models/tensor/parameter_layout.hpp"

#include <ATen/core/Tensor.h>

#include <string>

namespace caps {

/// Returns a model's parameters and buffers under their PyTorch `state_dict`
/// names, compatible with `safetensors.torch.load_file`. The tensors are views
/// of the flat vectors. A tied parameter appears under each of its names.
tensor_file export_weights(const parameter_layout& layout,
                           const at::Tensor& weights,
                           const at::Tensor& buffers);

/// Copies named tensors into the flat vectors, converting between
/// floating-point types. Ignores PyTorch's "num_batches_tracked" counters.
/// A tied parameter may be stored under any or all of its names.
/// @param origin name of the file in errors
/// @throws input_error before copying anything if a tensor is missing,
///   unexpected, misshapen or not floating-point
void import_weights(const parameter_layout& layout, const tensor_file& contents,
                    const std::string& origin, const at::Tensor& weights,
                    const at::Tensor& buffers);

/// Whether `file` starts like the zip archives that `torch.save` writes.
bool is_torch_archive(const std::string& file);

} // namespace caps
