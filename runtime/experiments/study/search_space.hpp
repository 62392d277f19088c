#pragma once

#include "runtime/experiments/study/study.hpp"

#include <toml++/toml.h>

#include <cstdint>
#include <string>
#include <vector>

namespace caps {

/// Expands a grid search into one table row per combination of values:
///
///     "optimizer.lr" = [0.1, 0.01]
///     "optimizer.momentum" = [0, 0.9]
///
/// @throws input_error with the source location if an entry is not an array of
///   values
std::vector<study_line> grid_search_rows(const toml::table& grid);

/// Samples `draws` table rows for a random search, deterministically for
/// `seed`:
///
///     "optimizer.lr" = {from = 1e-4, to = 0.1, log = true}
///     "training.batch_size" = [16, 32, 64]
///
/// @throws input_error with the source location if an entry has another form
std::vector<study_line> random_search_rows(const toml::table& ranges,
                                           int64_t draws, uint64_t seed);

} // namespace caps
