#pragma once

#include "messages/base/errors.hpp"
#include "runtime/os/common_options.hpp"
#include "runtime/scenario/plugin/components.hpp"

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

namespace caps {

/// The options of `caps_runtime evaluate`, which scores saved weights.
struct evaluate_options : common_options {
  /// Safetensors files, or directories to search for them.
  std::vector<std::filesystem::path> checkpoints;
  /// Defines model and data; empty for the nearest scenario.toml above each
  /// file.
  std::filesystem::path scenario;
  /// "test", "validation" or "train".
  std::string split = "test";
  /// 0: the scenario's `evaluation.batch_size`.
  int64_t batch_size = 0;
  /// Above 1, top-k accuracy is also reported.
  int64_t top_k = 1;
};

/// Prints the loss and accuracy of checkpoints on a dataset split.
/// @returns `exit_code::diverged` if weights, buffers or a loss are not finite
/// @throws data_error if a checkpoint does not match the model or data
exit_code evaluate_checkpoints(const evaluate_options& options,
                               const components& registry);

} // namespace caps
