#pragma once

#include "models/training/task.hpp"

#include <memory>

namespace caps {

/// Returns a task with the tensors of `model` that computes nothing, for runs
/// that predict only time and traffic. Its loss is 0. Its gradients are small
/// random numbers, so that sparsifiers select scattered elements and different
/// messages have different contents. Planning uses it for `target.timing_only`,
/// and reports use it to simulate a run again with faster hardware.
/// @pre `model` has no custom step
std::shared_ptr<const task> make_timing_task(std::shared_ptr<const task> model);

} // namespace caps
