// Collects what the Python executors of this process report about their GPU,
// for the recording and for `check`. All functions are thread-safe.

#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace caps {

/// Takes a `channel_wire::gpu_usage`.
void note_task_gpu(const std::string& description, int64_t peak_bytes,
                   const std::string& obstacle);

/// Why the task's steps do not run as CUDA graphs; empty if nothing is known.
std::string graph_obstacle();

/// Describes the GPU of the task's executors, or else that of the built-in
/// models, as in "NVIDIA H200, CUDA 13.0, cuDNN 9.19.0". Empty on the CPU.
std::string gpu_in_use();

/// The most GPU memory that an executor has needed for its first requests.
int64_t executor_gpu_bytes();

/// Takes a `channel_wire::nondeterministic_operator`, and warns if it is new.
void note_nondeterministic_operator(const std::string& name);

/// Lists these operators in the order of their first reports.
std::vector<std::string> nondeterministic_operators();

} // namespace caps
