#pragma once

#include "runtime/engine/planning/plan.hpp"

#include <map>
#include <memory>
#include <string>

// Stores data digests and preprocessing with checkpoints and recordings, to
// detect when they are later used with different data.

namespace caps {

/// The metadata of a weights file or recording. Files of other programs lack
/// the entries below, and pass every check.
using file_metadata = std::map<std::string, std::string>;

/// JSON, see `preprocessing::json`.
inline constexpr auto preprocessing_key = "preprocessing";

/// The hexadecimal digests of the two splits, as "TRAIN-TEST".
inline constexpr auto data_digest_key = "data_digest";

/// Returns one half of the value of `data_digest_key`; `split` may be null.
std::string split_digest(const std::shared_ptr<const dataset>& split,
                         const std::vector<int64_t>& clients = {});

/// Returns the value of `data_digest_key`.
std::string data_digest(const dataset_pair& data);

/// The entries that tie results to the data of `plan`. Generated data has no
/// digest, because the scenario determines it.
file_metadata data_metadata(const run_plan& plan);

/// The preprocessing saved in a safetensors file; null if there is none.
/// @throws data_error if the file cannot be read or is malformed
std::shared_ptr<const preprocessing>
saved_preprocessing(const std::string& file);

/// Explains why the weights in `file` do not apply to `data`; empty if they do.
/// It compares only the preprocessing, so weights may be used on other samples.
std::string weights_mismatch(const std::string& file, const dataset_pair& data);

/// Names the split of `plan` that no longer has the saved digest; empty if
/// there is none, or if `saved_digest` is empty.
std::string data_change(const run_plan& plan, const std::string& saved_digest);

/// Throws `data_error` naming `origin` if `data_change` finds a change. Replays
/// and reports use it, because they need the run's own samples.
void check_data_digest(const run_plan& plan, const std::string& saved_digest,
                       const std::string& origin);

} // namespace caps
