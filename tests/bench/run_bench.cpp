// Benchmarks complete runs on the virtual clock: ring3 against a plain LibTorch
// loop, and event throughput.

#include "tests/bench/benchmarks.hpp"
#include "tests/bench/null_compute.hpp"
#include "tests/bench/torch_ring.hpp"

#include "runtime/engine/execution/run.hpp"
#include "runtime/engine/planning/built_in_components.hpp"
#include "runtime/engine/planning/plan.hpp"
#include "runtime/os/scratch_directory.hpp"
#include "runtime/recording/store/recorder.hpp"
#include "runtime/recording/store/recording_metadata.hpp"
#include "runtime/scenario/reader.hpp"

#include <benchmark/benchmark.h>

#include <fmt/format.h>

#include <filesystem>

#include <unistd.h>

namespace caps::bench {

namespace {

/// Steps per node and run; enough to amortize single-threaded startup and
/// shutdown.
constexpr int64_t batches_per_run = 100;

/// scenarios/ring3.toml with fewer steps, minimal evaluation and synthetic
/// data. The values do not affect timing.
const std::string ring3 = fmt::format(R"(
seed = 1
[nodes]
count = 3
[topology]
kind = "ring"
[data]
name = "synthetic"
train = 30000
test = 1
samples_per_node = {}
[model]
name = "lenet5"
[training]
batch_size = 32
[optimizer]
lr = 0.01
momentum = 0.9
[protocol]
name = "dsgd"
)",
                                      32 * batches_per_run);

std::shared_ptr<run_plan> plan_of(const std::string& text) {
  static const auto registry = built_in_components();
  return std::make_shared<run_plan>(
    make_plan(parse_scenario(text, "bench.toml", {}, registry)));
}

void run_to_end(const run_plan& plan, size_t threads,
                const run_services& services) {
  run_settings settings;
  settings.threads = threads;
  auto end = run_virtual(plan, settings, services);
  if (end.code != exit_code::success)
    throw error(end.text);
}

std::function<void()> ring3_run(size_t threads) {
  return [plan = plan_of(ring3), threads] {
    null_observer no_outputs;
    run_to_end(*plan, threads, {no_outputs});
  };
}

/// The same on two threads with a default recording, until it is fully written.
std::function<void()> recorded_ring3_run() {
  return [plan = plan_of(ring3)] {
    scratch_directory folder;
    recorder_options options;
    options.file = folder.path() / "run.caps";
    recorder recording{options, recording_metadata_of(*plan)};
    run_to_end(*plan, 2, {recording, &recording});
  };
}

/// Returns a scenario in which peers exchange 16 parameters.
std::string ring_of(int64_t nodes, int64_t steps) {
  return fmt::format(R"(
[nodes]
count = {}
[topology]
kind = "ring"
[data]
name = "least_squares"
rows = {}
test_rows = 1
[model]
name = "least_squares"
[training]
epochs = {}
batch_size = 1
[optimizer]
lr = 0.01
[evaluation]
every = {}
[protocol]
name = "dsgd"
)",
                     nodes, nodes, steps, steps);
}

void measure_events(benchmark::State& state) {
  auto nodes = state.range(0);
  auto plan = plan_of(ring_of(nodes, 200'000 / nodes));
  for (auto _ : state)
    run_events(*plan);
  state.SetItemsProcessed(state.iterations() * count_events(*plan));
}

/// Measures event throughput with recording, including the final flush.
void measure_recorded_events(benchmark::State& state) {
  auto nodes = state.range(0);
  auto plan = plan_of(ring_of(nodes, 200'000 / nodes));
  recorder_options options;
  options.file = std::filesystem::temp_directory_path()
                 / fmt::format("caps_bench_{}.caps", getpid());
  options.snapshots.every = 0;
  for (auto _ : state) {
    {
      recorder recording{options, recording_metadata_of(*plan)};
      run_events(*plan, &recording);
    }
    state.PauseTiming();
    std::filesystem::remove(options.file);
    state.ResumeTiming();
  }
  state.SetItemsProcessed(state.iterations() * count_events(*plan));
}

} // namespace

void register_run_benchmarks() {
  benchmark::RegisterBenchmark("events of the virtual clock", measure_events)
    ->Arg(10)
    ->Arg(100)
    ->Arg(1000)
    ->Unit(benchmark::kMillisecond);
  benchmark::RegisterBenchmark("events of the virtual clock, recorded",
                               measure_recorded_events)
    ->Arg(100)
    ->UseRealTime()
    ->Unit(benchmark::kMillisecond);
}

std::vector<ratio> run_ratios() {
  std::vector<ratio> result;
  for (int threads : {1, 2})
    result.push_back({.name = fmt::format("ring3, {} thread{}", threads,
                                          threads == 1 ? "" : "s"),
                      .baseline = "LibTorch loop",
                      .how = ratio_kind::speedup,
                      .goal = 0.9,
                      .prepare = [=]() -> workload_pair {
                        return {ring3_run(static_cast<size_t>(threads)),
                                torch_ring(batches_per_run, threads)};
                      }});
  result.push_back({.name = "ring3, 2 threads",
                    .baseline = "1 thread",
                    .how = ratio_kind::speedup,
                    .prepare = []() -> workload_pair {
                      return {ring3_run(2), ring3_run(1)};
                    }});
  result.push_back({.name = "ring3, recorded",
                    .baseline = "not recorded",
                    .how = ratio_kind::relative_cost,
                    .goal = 1.05,
                    .prepare = []() -> workload_pair {
                      return {recorded_ring3_run(), ring3_run(2)};
                    }});
  return result;
}

} // namespace caps::bench
