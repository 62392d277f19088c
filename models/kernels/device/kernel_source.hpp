#pragma once

#include "models/kernels/device/formula.hpp"

#include <cstdint>
#include <string>

namespace caps {

/// Threads per block.
constexpr int kernel_threads = 256;

/// Elements per thread. A thread loads all of them before computing, to hide
/// memory latency.
constexpr int kernel_elements = 4;

/// Generates CUDA source for a traced rule:
///
///     compute(int64 first, int64 numel, inputs..., outputs...,
///             coefficients..., [uint64* count])
///
/// Vectors are pointers to `real`, and coefficients have that type. Thread t of
/// block b computes the elements first + (b * kernel_elements + k) *
/// kernel_threads + t. The backend must prepend definitions of `real`, `int64`,
/// `uint64`, `square_root`, `nearest_integer` and `add_to_count(uint64*,
/// unsigned)`, which all threads call.
std::string kernel_source(const formula& x);

} // namespace caps
