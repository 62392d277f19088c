#pragma once

#include "runtime/scenario/plugin/components.hpp"

#include <filesystem>

namespace caps {

/// Loads a plugin, a shared library that `--plugin` or a scenario names, and
/// returns `registry` extended with its components, such as protocols. The
/// plugin is never unloaded. Loading it again has no effect.
/// @throws input_error if the file is unreadable, is not a plugin, has an
///   incompatible ABI or unresolved symbols, or fails to register its
///   components
components with_plugin(const components& registry,
                       const std::filesystem::path& file);

} // namespace caps
