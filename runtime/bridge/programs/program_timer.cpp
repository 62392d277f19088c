// Converts the work of a script or Flower app under `caps_runtime launch` to
// simulated time. The time is modeled from FLOPs or from steps, or else it is
// the measured CPU time. `recorded_` holds the times of the original run, which
// a replay uses instead of measuring again.

#include "runtime/bridge/programs/program_timer.hpp"

#include "messages/base/errors.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

namespace caps {

program_timer::duration program_timer::modeled(double steps, double flops) {
  auto flop_time = seconds_per_flop(node_.speed());
  return flop_time > 0 ? program_duration(flops * flop_time)
                       : time_of_steps(steps);
}

program_timer::duration program_timer::time_of_steps(double steps) {
  // Work often comes in thirds of a step, the share of a forward pass. Count it
  // in integer ticks, so that rounding errors do not add up over many steps.
  constexpr int64_t ticks_per_step = 3'000'000;
  duration result{0};
  auto time_of = [this](int64_t ticks) {
    return program_duration(to_seconds(step_time_) * static_cast<double>(ticks)
                            / ticks_per_step);
  };
  auto exact = steps * ticks_per_step + remainder_;
  remainder_ = exact - std::round(exact);
  // Use up the ticks of the current step before drawing the next step's time.
  for (int64_t ticks = std::llround(exact); ticks > 0;) {
    if (ticks_left_ == 0) {
      step_time_ = node_.speed().draw_step_time(node_.stream(), count_++);
      step_time_ += node_.speed().draw_delay(node_.stream());
      ticks_left_ = ticks_per_step;
    }
    auto used = std::min(ticks, ticks_left_);
    result
      = std::min(result + time_of(ticks_left_) - time_of(ticks_left_ - used),
                 duration_max);
    ticks_left_ -= used;
    ticks -= used;
  }
  return result;
}

program_timer::duration program_timer::measured(double seconds) {
  if (recorded_ && count_ < recorded_->size())
    return program_duration(to_seconds((*recorded_)[count_++]));
  return program_duration(seconds * node_.speed().slowdown);
}

double seconds_per_flop(const compute_model& device) {
  return device.peak_tflops > 0
           ? device.slowdown / (device.peak_tflops * 1e12 * device.mfu)
           : 0;
}

node_context::duration program_duration(double seconds) {
  constexpr double seconds_max = 10 * 365 * 86400.0;
  if (!(seconds >= 0 && seconds <= seconds_max))
    throw error(fmt::format(
      "cannot simulate a time of {} s; the limit is ten years", seconds));
  return node_context::duration{std::llround(seconds * 1e9)};
}

} // namespace caps
