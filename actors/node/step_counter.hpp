// Lets a supervising process see that a run advances, so that it can tell a
// slow run from one that never ends.

#pragma once

#include <atomic>
#include <cstdint>

namespace caps {

/// Makes the nodes of this process, and of processes that it forks, count their
/// steps in `counter`. Call it before the run starts.
void count_steps_in(std::atomic<uint64_t>& counter) noexcept;

/// Adds one to that counter, if there is one.
void advance_step_counter() noexcept;

} // namespace caps
