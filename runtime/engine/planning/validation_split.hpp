// Holds out training samples for validation, by `data.validation` or
// `data.folds`. They depend on `data.split_seed`, and not on the run's seed.

#pragma once

#include "runtime/engine/planning/plan.hpp"

namespace caps {

/// Divides `size` training samples at random, without regard to their nodes.
/// @throws input_error if no sample would be left to train on
held_out validation_split(const scenario& scenario, int64_t size);

/// Whether the run's validation samples come from its training set.
bool holds_out_validation(const scenario& scenario, const task_plan& task);

/// Returns how many more samples `take_validation_samples` can surely take.
int64_t spare_samples(const data_plan& plan);

/// Sets the validation samples of `plan`, and moves them out of its shards.
/// They are those of `validation_split`, except that a node's last training
/// sample and the test samples in `plan.client_tests` are passed over.
/// @throws input_error if too few samples remain
void take_validation_samples(const scenario& scenario, data_plan& plan);

} // namespace caps
