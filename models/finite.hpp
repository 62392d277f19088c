#pragma once

#include "models/nets/net.hpp"
#include "models/parameter_layout.hpp"

#include <ATen/core/Tensor.h>

#include <string_view>

namespace caps {

/// Throws `diverged_error` if an element of `flat` is NaN or infinite; the
/// message names `what` ("gradient"), the parameter by `layout`, the element
/// within it and its value. One pass over memory if all is well.
void check_finite(const parameter_layout& layout, const at::Tensor& flat,
                  std::string_view what);

/// Whether the flat `buffers` of `model` are free of NaN and infinity.
/// Infinities that ship with the model, as in an attention mask, are allowed.
bool buffers_are_finite(const net& model, const at::Tensor& buffers);

} // namespace caps
