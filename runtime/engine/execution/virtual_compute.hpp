#pragma once

#include "actors/compute/compute_service.hpp"

namespace caps {

/// Runs gradient computations under the virtual clock. A result is delivered at
/// the simulated time given by the compute model, regardless of when the thread
/// pool finishes it. If the pool is not done by then, the node blocks, and no
/// simulated time passes. Computations that overlap in simulated time run in
/// parallel without affecting the event order.
class virtual_compute final : public compute_service {
public:
  /// Computes with `threads` threads.
  explicit virtual_compute(size_t threads)
    : pool_(event_loop_pool_size(threads)) {}

  completion begin(caf::scheduled_actor* self, const cost& step_cost) override;

  compute_pool& pool() override { return pool_; }

private:
  compute_pool pool_;
};

} // namespace caps
