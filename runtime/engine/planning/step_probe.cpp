// Times a task's gradient on this machine, for `compute.measure` and for the
// estimate of a run's resources.

#include "runtime/engine/planning/step_probe.hpp"

#include "actors/node/initial_weights.hpp"
#include "models/data/private_data.hpp"

#include <algorithm>
#include <chrono>
#include <vector>

namespace caps {

namespace {

std::vector<int64_t> first_samples(const shards& all, int64_t batch) {
  auto largest = std::ranges::max_element(
    all, {}, [](const auto& xs) { return xs.size(); });
  std::vector<int64_t> result{largest->begin(), largest->end()};
  if (batch > 0 && batch < std::ssize(result))
    result.resize(static_cast<size_t>(batch));
  return result;
}

} // namespace

double mean_seconds_of(const std::function<void()>& f) {
  using clock = std::chrono::steady_clock;
  constexpr std::chrono::milliseconds measuring_time{100};
  auto start = clock::now();
  f();
  if (auto first = clock::now() - start; first > measuring_time)
    return to_seconds(first);
  int64_t calls = 0;
  start = clock::now();
  do {
    f();
    ++calls;
  } while (clock::now() - start < measuring_time);
  return to_seconds(clock::now() - start) / static_cast<double>(calls);
}

gradient_tensors probe_tensors(const run_plan& plan) {
  auto start = initial_weights{}.of(plan.training, /*id=*/0);
  return {start.weights, start.weights.clone(), start.buffers};
}

double gradient_seconds(const run_plan& plan, gradient_tensors& tensors) {
  auto indices = first_samples(plan.node_shards, plan.scenario.batch_size);
  // Data that only its node's host may read is replaced by a stand-in, which
  // may have fewer samples.
  auto probe = probe_data(plan.data);
  for (auto& i : indices)
    i %= probe->size();
  return mean_seconds_of([&] {
    plan.model->gradient(tensors,
                         {*probe, indices, plan.training.augmentation});
  });
}

} // namespace caps
