#pragma once

#include "models/nets/net.hpp"
#include "models/tensor/parameter_layout.hpp"

#include <ATen/core/Tensor.h>

#include <string_view>

namespace caps {

/// Checks a vector of shape [P] for NaN and infinity, in one pass if there are
/// none.
/// @param what name of the vector in the error, such as "gradient"
/// @throws diverged_error naming the first affected parameter, element and
///   value
void check_finite(const parameter_layout& layout, const at::Tensor& flat,
                  std::string_view what);

/// Whether the flat `buffers` of `model` are free of NaN and infinity.
/// Infinities that ship with the model, as in an attention mask, are allowed.
bool buffers_are_finite(const net& model, const at::Tensor& buffers);

} // namespace caps
