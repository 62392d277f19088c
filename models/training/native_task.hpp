#pragma once

#include "models/training/task.hpp"

#include <memory>

namespace caps {

/// Returns the `task` through which nodes train and evaluate a C++ model.
/// Planning creates one for all nodes of a process, unless the scenario has a
/// Python task. It computes on the thread that calls it.
/// @param start initial values; by default they are drawn at random
/// @param layout the model's layout with the overrides of
/// `model.parameter_roles`; by default its own
std::shared_ptr<const task>
make_native_task(std::shared_ptr<const net> model, preset_weights start = {},
                 std::shared_ptr<const parameter_layout> layout = nullptr);

} // namespace caps
