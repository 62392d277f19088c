// What a recording says about the GPU of its run: which one it was, and which
// operators had no deterministic kernel on it. Either can make a re-execution
// differ from the recording.

#pragma once

#include "runtime/recording/format/recording_file.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace caps {

/// The key in `meta`, which a run on the CPU lacks.
constexpr auto recorded_gpu_key = "gpu";

/// Begins the text of a `note` that names an operator.
constexpr std::string_view nondeterminism_note = "no deterministic kernel: ";

/// Returns the recorded GPU, or "the CPU".
std::string hardware_of(recording_file& file);

/// Returns the value of `recorded_gpu_key` for a run of this process that
/// continues `original`; `nullopt` if both are on the CPU.
std::optional<std::string> continued_gpu(recording_file& original);

/// Explains that the run has used an operator without a deterministic kernel.
std::optional<std::string> describe_nondeterminism(recording_file& file);

/// Returns why this process cannot be expected to repeat the recorded bits:
/// such an operator, or another GPU. Call it after planning, which takes the
/// GPU.
std::optional<std::string> describe_gpu_obstacle(recording_file& file);

} // namespace caps
