#pragma once

#include "runtime/scenario/plugin/components.hpp"
#include "runtime/scenario/task_options.hpp"

// Protocols that are written in Python. Like a plugin, such a protocol is
// loaded while a scenario is read, and is then an ordinary `protocol_factory`.

namespace caps {

/// Imports a class in a Python executor and returns `components` extended with
/// it, under the name `entry_point_name(source.entry_point)`.
/// @throws error if the class cannot be loaded or does not match the digest
components with_python_protocol(components components,
                                const python_protocol_source& source);

} // namespace caps
