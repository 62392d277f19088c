#pragma once

// A parameter role says what a tensor is for, such as "embedding" or "bias", so
// that optimizers and compressors can treat it accordingly. The key
// `model.parameter_roles` overrides the roles that the model reports.

#include "models/tensor/parameter_layout.hpp"

#include <map>
#include <memory>
#include <string>

namespace caps {

/// Reads an inline TOML table from patterns to names.
/// @param key,kind,example the option, and what its values name, for errors
/// @throws input_error if a value is not a string
std::map<std::string, std::string> parse_patterns(const std::string& table,
                                                  std::string_view key,
                                                  std::string_view kind,
                                                  std::string_view example);

/// Returns `layout` with the overrides of `model.parameter_roles`.
/// @param overrides an inline TOML table from glob patterns to role names
/// @throws input_error if a role is unknown or does not fit a parameter's
///   shape, a pattern matches nothing, or two patterns disagree
std::shared_ptr<const parameter_layout>
with_parameter_roles(parameter_layout layout, const std::string& overrides);

} // namespace caps
