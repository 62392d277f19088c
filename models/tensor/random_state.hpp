// Saves and restores random number generators, for snapshots.

#pragma once

#include "messages/base/random_stream.hpp"
#include "models/tensor/state.hpp"

#include <ATen/core/Generator.h>

#include <string_view>

namespace caps {

/// Saves or restores a random stream, so that it continues the same sequence.
void visit_random(state_visitor& visitor, std::string_view name,
                  random_stream& stream);

/// Overload for a LibTorch generator.
/// @pre `generator` is defined
void visit_random(state_visitor& visitor, std::string_view name,
                  at::Generator& generator);

} // namespace caps
