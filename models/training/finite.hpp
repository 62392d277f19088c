#pragma once

#include "models/training/task.hpp"

#include <ATen/core/Tensor.h>

namespace caps {

/// Whether the flat `buffers` of `model` are free of NaN and infinity.
/// Infinities that ship with the model, as in an attention mask, are allowed.
/// Nodes need this check to detect divergence, because the training loss does
/// not depend on running statistics.
bool buffers_are_finite(const task& model, const at::Tensor& buffers);

} // namespace caps
