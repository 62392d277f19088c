#include "actors/compute/compute_model.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/time_trace.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

namespace caps {

namespace {

using duration = compute_model::duration;

duration draw(duration mean, duration deviation, random_stream& stream) {
  if (deviation.count() == 0)
    return mean;
  auto x = static_cast<double>(mean.count())
           + static_cast<double>(deviation.count()) * stream.normal();
  return duration{std::max<int64_t>(0, std::llround(x))};
}

} // namespace

void compute_model::describe(option_visitor& visitor) {
  visitor.time("step_time", step_time,
               "mean simulated time per mini-batch; the real clock uses the "
               "actual compute time");
  visitor.time("step_time_std", step_time_std,
               "standard deviation of step_time (normal, clamped at 0)");
  visitor.real("slowdown", slowdown, positive(),
               "compute slowdown factor of the node, on both clocks");
  visitor.time("delay", delay,
               "mean of a delay added to every gradient, on both clocks");
  visitor.time("delay_std", delay_std,
               "standard deviation of delay (normal, clamped at 0)");
  visitor.file(
    "trace", trace,
    "file of step times in seconds, one per line, used cyclically instead of "
    "step_time; nodes that share a file start at different offsets");
  if (!trace.empty())
    visitor.mark_ineffective("step_time", "step times come from the trace");
}

void compute_model::check() const {
  if (!trace.empty() && step_time_std.count() != 0)
    throw input_error(
      fmt::format("trace = \"{}\" already determines the variation of step "
                  "times, but step_time_std is {}; remove one of them",
                  trace, to_text(step_time_std)));
}

void compute_model::read_trace() {
  if (!trace.empty())
    trace_times
      = std::make_shared<const std::vector<duration>>(read_times(trace));
}

duration compute_model::draw_step_time(random_stream& stream, size_t gradients,
                                       size_t batches) const {
  duration x{0};
  if (trace_times)
    x = (*trace_times)[(trace_start + gradients) % trace_times->size()];
  else
    for (size_t i = 0; i < batches; ++i)
      x += draw(step_time, step_time_std, stream);
  return duration{std::llround(static_cast<double>(x.count()) * slowdown)};
}

duration compute_model::draw_delay(random_stream& stream) const {
  return draw(delay, delay_std, stream);
}

} // namespace caps
