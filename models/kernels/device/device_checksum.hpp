#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>

namespace caps {

/// Returns the XXH3 `checksum` of a contiguous tensor's bytes. Devices with
/// kernel support compute partial sums, so only 1/16 of the data is copied to
/// the host; other devices copy all of it.
uint64_t checksum_of(const at::Tensor& x);

} // namespace caps
