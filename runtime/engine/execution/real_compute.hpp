#pragma once

#include "actors/compute/compute_service.hpp"

namespace caps {

/// Runs gradient computations on a thread pool under the real clock. A node is
/// notified when its computation finishes, plus any configured slowdown and
/// delay.
class real_compute final : public compute_service {
public:
  explicit real_compute(size_t threads) : pool_(threads) {}

  completion begin(caf::scheduled_actor* self, const cost& step_cost) override;

  compute_pool::ticket submit(compute_work work, completion done) override;

  compute_pool& pool() override { return pool_; }

private:
  compute_pool pool_;
};

} // namespace caps
