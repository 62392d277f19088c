#pragma once

#include "runtime/scenario/plugin/components.hpp"

namespace caps {

/// Returns registries with only the built-in components, and the loader of
/// Python protocols.
components built_in_components();

} // namespace caps
