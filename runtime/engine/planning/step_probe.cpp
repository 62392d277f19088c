// Times a task's gradient on this machine, for `compute.measure` and for the
// estimate of a run's resources.

#include "runtime/engine/planning/step_probe.hpp"

#include "actors/node/model/initial_weights.hpp"
#include "models/data/private_data.hpp"
#include "runtime/bridge/transport/gpu_reports.hpp"

#include <algorithm>
#include <chrono>
#include <vector>

namespace caps {

namespace {

/// Returns the indices of a typical mini-batch.
std::vector<int64_t> probe_batch(const shards& all,
                                 const training_config& training) {
  // A task's batch sampler may be the only one to know which samples can be
  // collated, such as sequences of one length.
  if (const auto& train = training.train;
      train->loading().has_batch_sampler && !train->is_private()) {
    auto shard = std::ranges::find_if_not(all, &std::vector<int64_t>::empty);
    auto node = shard - all.begin();
    sampler batches{*shard, training.sampling,
                    shuffle_stream(training.seed, node),
                    own_batches(train, node)};
    auto first = batches.next();
    return {first.begin(), first.end()};
  }
  auto batch = training.sampling.batch_size;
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
  if (!gpu_in_use().empty()) // the first call loads the GPU's kernels
    f();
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

gradient_tensors probe_tensors(const training_config& training) {
  auto start = initial_weights{}.of(training, /*id=*/0);
  return {start.weights, start.weights.clone(), start.buffers};
}

double gradient_seconds(const data_plan& samples,
                        const training_config& training,
                        gradient_tensors& tensors) {
  auto indices = probe_batch(samples.node_shards, training);
  // Data that only its node's host may read is replaced by a stand-in, which
  // may have fewer samples.
  auto probe = probe_data(samples.data);
  for (auto& i : indices)
    i %= probe->size();
  return mean_seconds_of([&] {
    samples.model->gradient(tensors, {*probe, indices, training.augmentation});
  });
}

} // namespace caps
