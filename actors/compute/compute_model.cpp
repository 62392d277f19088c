#include "actors/compute/compute_model.hpp"

#include "messages/base/checked_arithmetic.hpp"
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
  return bounded_duration(mean + deviation * stream.normal());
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
  visitor.real("peak_tflops", peak_tflops, non_negative(),
               "peak rate of the device in TFLOP/s; a mini-batch then takes "
               "flops / (peak rate x mfu) instead of step_time; 0: off");
  visitor.real("mfu", mfu, {.min = 0, .max = 1, .min_open = true},
               "model FLOPs utilization: the fraction of peak_tflops that "
               "forward and backward passes reach");
  visitor.real("flops", flops, non_negative(),
               "FLOPs per mini-batch; 0: 6 x parameters x tokens, of [target] "
               "or of a model on text");
  visitor.boolean("measure", measure,
                  "measure a mini-batch on this machine before the run, and "
                  "use that time instead of step_time");
  visitor.time("measured_step_time", measured_step_time,
               "result of measure, which the run saves here; 0s: measure anew");
  visitor.text("memory_bandwidth", memory_bandwidth,
               "such as \"3TB/s\"; optimizer steps and compression take the "
               "simulated time of their memory traffic");
  if (!trace.empty())
    visitor.mark_ineffective("step_time", "step times come from the trace");
  else if (peak_tflops > 0)
    visitor.mark_ineffective("step_time", "step times follow from peak_tflops");
  else if (measure)
    visitor.mark_ineffective("step_time", "measure is true");
  if (peak_tflops == 0)
    for (auto name : {"mfu", "flops"})
      visitor.mark_ineffective(name, "peak_tflops is 0");
  if (!measure)
    visitor.mark_ineffective("measured_step_time", "measure is false");
}

void compute_model::check() const {
  if (!trace.empty() && step_time_std.count() != 0)
    throw input_error(
      fmt::format("trace = \"{}\" already determines the variation of step "
                  "times, but step_time_std is {}; remove one of them",
                  trace, to_text(step_time_std)));
  if (int{!trace.empty()} + int{peak_tflops > 0} + int{measure} > 1)
    throw input_error("trace, peak_tflops and measure each determine the step "
                      "time; set only one of them");
}

std::string_view compute_model::source() const {
  if (!trace.empty())
    return "trace";
  if (peak_tflops > 0)
    return "flops";
  if (measure)
    return "measured";
  return step_time == compute_model{}.step_time ? "default" : "given";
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
      x = std::min(x + draw(step_time, step_time_std, stream), duration_max);
  return bounded_duration(x * slowdown);
}

duration compute_model::draw_delay(random_stream& stream) const {
  return draw(delay, delay_std, stream);
}

duration compute_model::memory_time(double bytes) const {
  return bounded_duration(bytes * seconds_per_byte * slowdown);
}

} // namespace caps
