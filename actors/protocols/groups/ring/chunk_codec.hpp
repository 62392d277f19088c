#pragma once

#include "actors/protocols/core/named_values.hpp"

#include <cstdint>
#include <string_view>

// The wire formats of an all-reduce's chunks.

namespace caps {

/// Returns the fields for a chunk of shape [N], which they may alias.
/// @param dtype "bfloat16", "float16" (with one scale) or "int8" (see
///   `quantize8`) for the first `rounded` elements; the others are sent exactly
/// @throws diverged_error if "int8" meets NaN or infinity
named_values encode_chunk(const at::Tensor& chunk, std::string_view dtype,
                          int64_t rounded);

/// Decodes the fields of `encode_chunk`, or a compressed field "sum".
/// @param like has the dtype and device of the result, of shape [numel]
/// @throws error if the fields do not fit
at::Tensor decode_chunk(const named_values& values, int64_t numel,
                        int64_t rounded, const at::Tensor& like);

} // namespace caps
