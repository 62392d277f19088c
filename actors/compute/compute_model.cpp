// A node's simulated speed, from the scenario's [compute] table: declares and
// checks the options, and draws the time of each gradient computation.
//
// A trace is a file of step times, each for a whole gradient with all its
// accumulated mini-batches. A target model is the large model of [target],
// whose costs a run simulates while it trains a small one.

#include "actors/compute/compute_model.hpp"

#include "messages/base/checked_arithmetic.hpp"
#include "messages/base/errors.hpp"
#include "messages/base/time_trace.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

namespace caps {

namespace {

using duration = compute_model::duration;

struct gpu_model {
  std::string_view name;
  double tflops;
  double gigabytes;
};

/// From the vendors' data sheets: dense 16-bit products with 32-bit sums, and
/// the SXM version where there are several.
constexpr gpu_model gpu_models[]{
  {"none", 0, 0},         {"T4", 65, 16},       {"V100-16GB", 125, 16},
  {"V100-32GB", 125, 32}, {"A10", 125, 24},     {"A100-40GB", 312, 40},
  {"A100-80GB", 312, 80}, {"L4", 121, 24},      {"L40S", 362, 48},
  {"H100", 989, 80},      {"H200", 989, 141},   {"B200", 2250, 180},
  {"RTX3090", 71, 24},    {"RTX4090", 165, 24}, {"MI300X", 1307, 192}};

const gpu_model& gpu_named(std::string_view name) {
  return *std::ranges::find(gpu_models, name, &gpu_model::name);
}

std::vector<std::string_view> gpu_names() {
  return gpu_models | std::views::transform(&gpu_model::name)
         | std::ranges::to<std::vector>();
}

duration draw(duration mean, duration deviation, random_stream& stream) {
  if (deviation.count() == 0)
    return mean;
  return bounded_duration(mean + deviation * stream.normal());
}

} // namespace

void compute_model::describe(option_visitor& visitor) {
  visitor.time("step_time", step_time,
               "mean simulated time to compute the gradient of one mini-batch. "
               "The real clock uses the actual compute time instead");
  visitor.time("step_time_std", step_time_std,
               "standard deviation of step_time. Times are drawn from a normal "
               "distribution, and negative ones become 0");
  visitor.real("slowdown", slowdown, positive(),
               "factor on the compute time, on both clocks. For example, 4 "
               "makes a straggler that takes four times as long. The real "
               "clock treats a factor below 1 as 1");
  visitor.time("delay", delay,
               "mean extra time that is added to every gradient computation, "
               "on both clocks");
  visitor.time("delay_std", delay_std,
               "standard deviation of delay. Delays are drawn from a normal "
               "distribution, and negative ones become 0");
  visitor.file("trace", trace,
               "file of step times in seconds, one per line, that replaces "
               "step_time. It repeats after its last line. Nodes that share a "
               "file start at different lines");
  auto inherited = std::pair{gpu, peak_tflops};
  visitor.choice("gpu", gpu, gpu_names(),
                 "the GPU to simulate. Its 16-bit peak rate takes the place of "
                 "peak_tflops, and a target model must fit in its memory");
  visitor.integer(
    "gpus", gpus, at_least(1),
    "number of GPUs per node. Their peak rates and their memory add up");
  visitor.real(
    "peak_tflops", peak_tflops, non_negative(),
    "peak rate of the simulated device in TFLOP/s. A mini-batch then takes "
    "flops / (peak rate x mfu) instead of step_time. 0 turns this off");
  // A [[node]] inherits both keys from [compute]. If it sets only one of them,
  // clear the other, because `check` refuses the two together.
  if (gpu != inherited.first && peak_tflops == inherited.second)
    peak_tflops = 0;
  else if (gpu == inherited.first && peak_tflops != inherited.second)
    gpu = "none";
  visitor.real("mfu", mfu, {.min = 0, .max = 1, .min_open = true},
               "model FLOPs utilization: the fraction of peak_tflops that "
               "forward and backward passes reach");
  visitor.real(
    "flops", flops, non_negative(),
    "floating-point operations per mini-batch. With 0, they follow from "
    "[target], or are 6 x parameters x tokens for a model that trains on text");
  visitor.boolean("measure", measure,
                  "measure a mini-batch on this machine before the run, and "
                  "use that time instead of step_time. A launched program is "
                  "measured throughout the run");
  visitor.time(
    "measured_step_time", measured_step_time,
    "the step time that measure has found. The run saves it here, so that a "
    "repetition uses the same time. With 0s, the time is measured again");
  visitor.text("memory_bandwidth", memory_bandwidth,
               "memory bandwidth of the simulated device, such as \"3TB/s\". "
               "Optimizer steps and compression then take the simulated time "
               "needed to read and write their data");
  if (!trace.empty())
    visitor.mark_ineffective("step_time", "step times come from the trace");
  else if (total_tflops() > 0)
    visitor.mark_ineffective(
      "step_time", peak_tflops > 0 ? "step times follow from peak_tflops"
                                   : "step times follow from gpu");
  else if (measure)
    visitor.mark_ineffective("step_time", "measure is true");
  if (gpu == "none")
    visitor.mark_ineffective("gpus", "gpu is not set");
  if (total_tflops() == 0)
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
  if (int{!trace.empty()} + int{peak_tflops > 0} + int{gpu != "none"}
        + int{measure}
      > 1)
    throw input_error(
      "gpu, trace, peak_tflops and measure each determine the step "
      "time; set only one of them");
}

std::string_view compute_model::source() const {
  if (!trace.empty())
    return "trace";
  if (total_tflops() > 0)
    return "flops";
  if (measure)
    return "measured";
  return step_time == compute_model{}.step_time ? "default" : "given";
}

double compute_model::total_tflops() const {
  return peak_tflops > 0 ? peak_tflops
                         : gpu_named(gpu).tflops * static_cast<double>(gpus);
}

double compute_model::memory_bytes() const {
  return gpu_named(gpu).gigabytes * 1e9 * static_cast<double>(gpus);
}

void compute_model::read_trace() {
  if (!trace.empty())
    trace_times
      = std::make_shared<const std::vector<duration>>(read_times(trace));
}

duration compute_model::draw_step_time(random_stream& stream, size_t gradients,
                                       size_t batches) const {
  duration total{0};
  if (trace_times)
    total = (*trace_times)[(trace_start + gradients) % trace_times->size()];
  else
    for (size_t i = 0; i < batches; ++i)
      total = std::min(total + draw(step_time, step_time_std, stream),
                       duration_max);
  return bounded_duration(total * slowdown);
}

duration compute_model::draw_delay(random_stream& stream) const {
  return draw(delay, delay_std, stream);
}

duration compute_model::work_time(double bytes, double compressed_bytes) const {
  return bounded_duration(
    (bytes * seconds_per_byte + compressed_bytes * seconds_per_compressed_byte)
    * slowdown);
}

} // namespace caps
