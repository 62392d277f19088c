#pragma once

#include "runtime/scenario/plugin/components.hpp"

namespace caps {

/// Returns the registries in which a scenario's names of protocols, models,
/// datasets and so on are looked up. They hold only the built-in components,
/// and the loader of Python protocols.
components built_in_components();

} // namespace caps
