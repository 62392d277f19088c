// Checks sizes against the available memory, so that an oversized scenario gets
// an error message before anything is allocated.

#pragma once

#include <cstdint>
#include <string_view>

namespace caps {

/// Declares the limit of the enclosing container or job. Call this at the start
/// of `main`.
void set_external_memory_limit(uint64_t bytes);

/// Returns the bytes that `processes` processes like this one may use together.
/// This is the minimum of the physical memory, the external limit, and
/// `processes` times `RLIMIT_AS`.
uint64_t memory_limit_bytes(uint64_t processes = 1);

/// Refuses a size from a scenario before it is allocated.
/// @param bytes a lower bound; computed in floating point, it cannot overflow
/// @param what names the keys and the items, as in "nodes.count: 8 nodes"
/// @throws input_error if `bytes` exceeds `memory_limit_bytes()`
void require_memory(double bytes, std::string_view what);

} // namespace caps
