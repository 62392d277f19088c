// Holds the counter through which a supervising process sees that a run
// advances.

#include "actors/node/step_counter.hpp"

namespace caps {

namespace {

std::atomic<uint64_t>* supervised_steps = nullptr;

} // namespace

void count_steps_in(std::atomic<uint64_t>& counter) noexcept {
  supervised_steps = &counter;
}

void advance_step_counter() noexcept {
  if (supervised_steps != nullptr)
    supervised_steps->fetch_add(1, std::memory_order_relaxed);
}

} // namespace caps
