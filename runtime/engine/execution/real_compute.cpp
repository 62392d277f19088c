#include "runtime/engine/execution/real_compute.hpp"

#include "messages/base/checked_arithmetic.hpp"

#include <caf/scheduled_actor.hpp>
#include <caf/send.hpp>

#include <chrono>
#include <memory>

namespace caps {

namespace {

using machine_clock = std::chrono::steady_clock;

} // namespace

compute_pool::ticket real_compute::compute(caf::scheduled_actor* self,
                                           compute_work work,
                                           const cost& step_cost) {
  auto spent = std::make_shared<machine_clock::duration>(0);
  auto timed = [spent, work = std::move(work)] {
    auto begin = machine_clock::now();
    work();
    *spent = machine_clock::now() - begin;
  };
  auto answer = [spent, step_cost, handle = caf::actor_cast<caf::actor>(self)](
                  const compute_pool::ticket&) {
    auto stretch = bounded_duration(
      *spent * (step_cost.slowdown > 1 ? step_cost.slowdown - 1 : 0));
    auto wait = step_cost.delay + stretch;
    if (wait.count() > 0)
      caf::delayed_anon_send(handle, wait, computed_message());
    else
      caf::anon_send(handle, computed_message());
  };
  return pool_.submit(std::move(timed), std::move(answer));
}

} // namespace caps
