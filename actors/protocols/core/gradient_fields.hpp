#pragma once

#include "actors/protocols/core/named_values.hpp"
#include "messages/base/options.hpp"
#include "models/tensor/tensor_mask.hpp"

// The fields that groups send along with a gradient, and the option that clips
// the averaged gradient.

namespace caps {

/// Flags the parameter tensors for which the sender has no gradient, such as
/// unused layers: uint8 [tensors]. It is left out if there are none, so most
/// models never pay for it.
inline constexpr auto missing_field = "@missing";

/// The number of samples or tokens in the sender's batch, if gradients are
/// weighted by it.
inline constexpr auto count_field = "@count";

/// Whether `mask` contains a tensor.
bool has_any(const tensor_mask& mask);

/// Adds `missing_field`, unless `missing` is the empty set.
void set_missing(named_values& values, const tensor_mask& missing);

/// The inverse of `set_missing`.
/// @throws error if the field does not fit `layout`
tensor_mask missing_in(const named_values& values,
                       const parameter_layout& layout);

/// Returns `count_field`.
/// @throws error unless it is a finite number of at least 0
double count_in(const named_values& values);

/// Declares the key `max_grad_norm` of a protocol that averages gradients.
void describe_max_grad_norm(option_visitor& visitor, double& max_norm);

} // namespace caps
