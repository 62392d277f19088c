#include "runtime/engine/run_estimate.hpp"

#include "models/data/private_data.hpp"
#include "models/training/evaluation.hpp"
#include "models/training/gradient.hpp"
#include "runtime/engine/intervals.hpp"

#include "actors/node/initial_weights.hpp"
#include <algorithm>
#include <chrono>
#include <cmath>
#include <numeric>

namespace caps {

namespace {

/// Empirical constants from measured runs.
constexpr double seconds_per_event = 20e-6;
constexpr double seconds_per_byte_sent = 1e-9;
constexpr double resident_vectors_per_node = 7;
constexpr double memory_per_node = 100e3;
constexpr double memory_per_idle_client = 12e3;
constexpr double recorded_bytes_per_event = 250;
/// Parameter-sized vectors per node in a run snapshot.
constexpr double vectors_per_run_snapshot = 3;
/// Compressed size of a snapshot relative to its raw size.
constexpr double snapshot_compression_ratio = 0.9;

/// Time budget of a measurement, unless a single call takes longer.
constexpr std::chrono::milliseconds measuring_time{100};

/// Returns the mean seconds per call of `f`, after one warm-up call.
template <class F>
double seconds_of(F f) {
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

/// Single-threaded seconds per gradient and per evaluated sample.
struct step_times {
  double gradient = 0;
  double evaluated_sample = 0;
};

step_times measure_step(const run_plan& plan) {
  const auto& e = *plan.environment;
  step_times result;
  auto start = initial_weights{}.of(e, 0);
  gradient_tensors tensors{start.weights, start.weights.clone(), start.buffers};
  auto indices = first_samples(plan.shard_of_node, plan.content.batch_size);
  auto probe = probe_data(plan.data);
  for (auto& i : indices)
    i %= probe->size();
  result.gradient = seconds_of(
    [&] { plan.model->gradient(tensors, {*probe, indices, e.change}); });
  const auto& tested = plan.data.test ? *plan.data.test : *probe;
  std::vector<int64_t> chunk(static_cast<size_t>(
    std::min(plan.content.evaluation_batch_size, tested.size())));
  std::iota(chunk.begin(), chunk.end(), 0);
  result.evaluated_sample
    = seconds_of([&] {
        plan.model->evaluate(tensors.weights, tensors.buffers, tested, chunk,
                             1);
      })
      / static_cast<double>(chunk.size());
  return result;
}

/// Number of evaluations per model, including the final one.
int64_t evaluation_count(const run_plan& plan) {
  const auto& every = plan.environment->evaluation_intervals;
  auto last = plan.environment->length() - 1;
  auto a = every.front(), b = every.back();
  auto common = last / a / (b / std::gcd(a, b));
  return last / a + last / b - common + 1;
}

/// Total samples evaluated during a run.
double evaluated_samples(const run_plan& plan) {
  const auto& x = plan.content;
  auto test = plan.data.test ? plan.data.test->size() : 0;
  if (x.test_samples > 0)
    test = std::min(test, x.test_samples);
  auto measured = plan.environment->servers.empty() ? x.nodes : 1;
  auto models = measured + (x.evaluation_mean_model ? 1 : 0);
  return static_cast<double>(evaluation_count(plan) * models)
         * static_cast<double>(test + std::ssize(plan.validation));
}

/// Expected local steps of all clients in a federated run.
double steps_of_clients(const run_plan& plan, const federated_rounds& rounds) {
  const auto& e = *plan.environment;
  double sum = 0;
  for (const auto& shard : plan.shard_of_node) {
    auto batches
      = sampler{shard, e.sampling, random_stream{0}}.steps_per_epoch();
    sum += static_cast<double>(
      rounds.local_steps_of((batches - 1) / e.accumulation_steps + 1));
  }
  auto clients = plan.content.nodes;
  return sum / static_cast<double>(clients)
         * static_cast<double>(rounds.uploads_of(clients))
         * static_cast<double>(e.length());
}

/// Number of nodes that hold a model at the same time.
int64_t resident_models(const run_plan& plan) {
  auto rounds = plan.environment->protocol->servers().rounds;
  return rounds ? rounds->concurrency_of(plan.content.nodes) + 1
                : std::ssize(plan.nodes);
}

double recording_bytes(const run_plan& plan, const traffic& sent) {
  const auto& x = plan.content;
  if (x.recording == "off")
    return 0;
  // Federated clients report each round that they take part in.
  auto rows = x.unit() == progress_unit::round
                ? sent.messages / 2
                : static_cast<double>(evaluation_count(plan) * x.nodes);
  auto metrics = 1e3 * rows;
  if (x.recording == "metrics")
    return metrics;
  auto events = recorded_bytes_per_event * (steps_of_all(plan) + sent.messages);
  auto payloads
    = x.recording == "payloads" ? snapshot_compression_ratio * sent.bytes : 0;
  // The initial snapshot is negligible because all nodes have equal weights.
  // There is always a final one.
  const auto& e = *plan.environment;
  auto frequency = intervals_of(plan).snapshots;
  auto wanted = frequency.every > 0 ? e.length() / frequency.every : 0;
  auto possible = steps_per_node(plan);
  if (frequency.per_epoch > 0)
    wanted = possible * frequency.per_epoch / e.steps_per_epoch;
  else if (!frequency.is_required)
    possible /= std::max<int64_t>(1, x.recording_steps);
  auto rounds
    = static_cast<double>(std::max<int64_t>(1, std::min(wanted, possible)));
  auto snapshot = snapshot_compression_ratio * weights_bytes(plan);
  auto state = vectors_per_run_snapshot * snapshot;
  auto states = frequency.is_required ? rounds
                : x.clock == "virtual"
                  ? std::min(rounds, std::floor(sent.bytes / 20 / state))
                  : 0;
  auto budget = static_cast<double>(x.recording_budget);
  return metrics + events + payloads
         + std::min(rounds * snapshot + states * state, budget);
}

} // namespace

namespace {

double bytes_of(const run_plan& plan, int64_t numel) {
  return static_cast<double>(numel)
         * static_cast<double>(plan.environment->options.dtype().itemsize());
}

} // namespace

double vector_bytes(const run_plan& plan) {
  return bytes_of(plan, plan.model->layout().numel());
}

double weights_bytes(const run_plan& plan) {
  auto is_federated = plan.environment->unit == progress_unit::round;
  return static_cast<double>(is_federated ? 1 : plan.nodes.size())
         * vector_bytes(plan);
}

int64_t steps_per_node(const run_plan& plan) {
  return plan.environment->steps_total();
}

double steps_of_all(const run_plan& plan) {
  if (auto rounds = plan.environment->protocol->servers().rounds)
    return steps_of_clients(plan, *rounds);
  return static_cast<double>(steps_per_node(plan) * plan.content.nodes);
}

traffic traffic_of(const run_plan& plan) {
  auto added = plan.environment->averages_buffers
                 ? bytes_of(plan, plan.model->layout().buffer_numel())
                 : 0;
  traffic result;
  for (const auto& node : plan.nodes) {
    auto cost
      = plan.content.protocol.factory()->cost(setting_of(plan, node, 0));
    result.messages_per_round += cost.messages;
    result.bytes_per_round += cost.vectors * vector_bytes(plan)
                              + cost.buffers.value_or(cost.messages) * added;
    result.steps_per_round = cost.steps;
  }
  // An incomplete last round of local steps sends as much as a complete one.
  auto local = plan.content.protocol.factory()->local_steps();
  auto steps = (steps_per_node(plan) + local - 1) / local * local;
  auto rounds
    = static_cast<double>(steps) / static_cast<double>(result.steps_per_round);
  result.messages = rounds * result.messages_per_round;
  result.bytes = rounds * result.bytes_per_round;
  return result;
}

run_estimate estimate_run(const run_plan& plan, size_t threads,
                          size_t processes, double process_bytes) {
  auto sent = traffic_of(plan);
  auto times = measure_step(plan);
  auto nodes = static_cast<double>(plan.nodes.size());
  auto models = static_cast<double>(resident_models(plan));
  run_estimate result;
  result.recording_bytes = recording_bytes(plan, sent);
  result.memory_bytes
    = process_bytes * static_cast<double>(processes)
      + resident_vectors_per_node * models * vector_bytes(plan)
      + memory_per_node * models + memory_per_idle_client * (nodes - models);
  auto cores = static_cast<double>(std::max<size_t>(1, threads));
  result.wall_seconds
    = (steps_of_all(plan) * times.gradient
         * static_cast<double>(plan.content.accumulation_steps)
       + evaluated_samples(plan) * times.evaluated_sample)
        / cores
      + seconds_per_event * (steps_of_all(plan) + sent.messages)
      + seconds_per_byte_sent * sent.bytes;
  if (plan.content.clock == "real") {
    const auto& compute = plan.content.compute;
    auto delay = std::chrono::duration<double>{compute.delay}.count();
    auto concurrent = std::min(models, static_cast<double>(plan.content.nodes));
    result.wall_seconds += steps_of_all(plan) / concurrent * delay;
  }
  return result;
}

} // namespace caps
