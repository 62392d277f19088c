#pragma once

#include "models/tensor/parameter_layout.hpp"

#include <memory>
#include <string>

namespace caps {

/// Returns `layout` with the overrides of `model.parameter_roles`.
/// @param overrides an inline TOML table from glob patterns to role names
/// @throws input_error if a role is unknown or does not fit a parameter's
///   shape, a pattern matches nothing, or two patterns disagree
std::shared_ptr<const parameter_layout>
with_parameter_roles(parameter_layout layout, const std::string& overrides);

} // namespace caps
