#pragma once

#include <string>

namespace caps {

/// Identifies this process's monotonic clock by boot ID and time namespace.
/// Processes with the same ID have comparable timestamps. Empty if unavailable.
/// Each process's recording stores it, so that the merge knows which clocks it
/// must align.
std::string monotonic_clock_id();

} // namespace caps
