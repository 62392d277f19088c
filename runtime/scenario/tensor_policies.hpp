#pragma once

#include "models/training/policy_task.hpp"

#include <string>

namespace caps {

/// Decides for each tensor of `layout` whether the nodes share it, keep it to
/// themselves or freeze it, from the patterns of `model.tensors`.
///
/// A pattern is a glob for names ("head.*") or for roles ("role:norm*"). If two
/// patterns match a tensor, the narrower one wins, which is the one that
/// matches a subset of the other's tensors. So "head.*" overrides "*".
/// @param table an inline TOML table from patterns to policy names
/// @throws input_error if a policy is unknown, a pattern applies to no tensor,
///   two patterns conflict, or all parameters are frozen
tensor_policies resolve_tensor_policies(const parameter_layout& layout,
                                        const std::string& table);

} // namespace caps
