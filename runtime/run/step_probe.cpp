#include "runtime/run/step_probe.hpp"

#include "actors/node/initial_weights.hpp"
#include "models/data/private_data.hpp"
#include "models/tensor/threads.hpp"
#include "runtime/os/memory_meter.hpp"

#include <algorithm>
#include <chrono>
#include <future>
#include <numeric>

namespace caps {

namespace {

/// Time budget of a measurement, unless a single call takes longer.
constexpr std::chrono::milliseconds measuring_time{100};

/// Returns the mean seconds per call of `f`, after one warm-up call.
template <class F>
double mean_seconds_of(F f) {
  using clock = std::chrono::steady_clock;
  auto start = clock::now();
  f();
  auto seconds = [](clock::duration x) {
    return std::chrono::duration<double>{x}.count();
  };
  auto first = clock::now() - start;
  if (first > measuring_time)
    return seconds(first);
  int64_t calls = 0;
  start = clock::now();
  while (clock::now() - start < measuring_time) {
    f();
    ++calls;
  }
  return seconds(clock::now() - start) / static_cast<double>(calls);
}

std::vector<int64_t> first_samples(const shards& all, int64_t batch) {
  auto largest = std::ranges::max_element(
    all, {}, [](const auto& xs) { return xs.size(); });
  std::vector<int64_t> result{largest->begin(), largest->end()};
  if (batch > 0 && batch < std::ssize(result))
    result.resize(static_cast<size_t>(batch));
  return result;
}

/// Planning has started one worker, if the task needs any.
void add_python_worker(step_profile& x) {
  for (auto pid : own_process_tree()) {
    if (pid == getpid())
      continue;
    auto libraries = static_cast<double>(resident_memory_of(pid).file);
    x.working_bytes += static_cast<double>(peak_memory_bytes(pid)) - libraries;
    x.library_bytes = std::max(x.library_bytes, libraries);
  }
}

step_profile measure_step(const run_plan& plan) {
  const auto& e = plan.training;
  step_profile result;
  auto start = initial_weights{}.of(e, 0);
  gradient_tensors tensors{start.weights, start.weights.clone(), start.buffers};
  auto indices = first_samples(plan.node_shards, plan.scenario.batch_size);
  auto probe = probe_data(plan.data);
  for (auto& i : indices)
    i %= probe->size();
  // The allocator keeps freed memory, so the growth equals the peak.
  auto before = resident_memory_of(getpid()).anonymous;
  result.gradient_seconds = mean_seconds_of(
    [&] { plan.model->gradient(tensors, {*probe, indices, e.change}); });
  const auto& tested = plan.data.test ? *plan.data.test : *probe;
  std::vector<int64_t> chunk(static_cast<size_t>(
    std::min(plan.scenario.evaluation_batch_size, tested.size())));
  std::iota(chunk.begin(), chunk.end(), 0);
  result.seconds_per_evaluated_sample
    = mean_seconds_of([&] {
        plan.model->evaluate(tensors.weights, tensors.buffers, tested, chunk,
                             1);
      })
      / static_cast<double>(chunk.size());
  result.working_bytes = static_cast<double>(
    std::max<int64_t>(0, resident_memory_of(getpid()).anonymous - before));
  add_python_worker(result);
  return result;
}

} // namespace

step_profile probe_step(const run_plan& plan) {
  // Like a compute thread, a new one cannot reuse what loading has freed.
  return std::async(std::launch::async,
                    [&] {
                      init_math_threads();
                      return measure_step(plan);
                    })
    .get();
}

} // namespace caps
