// Benchmarks update rules and CaPS change detection on ResNet-18 with one
// thread. Throughput counts each required vector read or write once. The
// baseline is a memcpy of one vector (4 bytes read and 4 written per element).

#include "tests/bench/bench_device.hpp"
#include "tests/bench/benchmarks.hpp"
#include "tests/bench/layouts.hpp"

#include "models/compression/change_detection.hpp"
#include "models/rules/averaging.hpp"
#include "models/rules/c_admm.hpp"
#include "models/rules/delay_compensation.hpp"
#include "models/rules/gossip.hpp"
#include "models/rules/isvr.hpp"
#include "models/rules/pdmm_sgd.hpp"

#include <ATen/ops/full.h>

#include <benchmark/benchmark.h>

#include <cstring>

namespace caps::bench {

namespace {

/// A node with two neighbors, as in a ring.
constexpr int neighbors = 2;

/// All vectors any rule needs.
struct vectors {
  std::shared_ptr<const parameter_layout> layout = layout_of("resnet18");
  at::Tensor weights = fresh();
  at::Tensor gradient = fresh();
  at::Tensor multiplier = fresh();
  at::Tensor next = fresh();
  std::vector<at::Tensor> received;
  std::vector<at::Tensor> sent;
  std::vector<dual_edge> edges;
  std::vector<element_range> regions = change_regions(*layout);

  vectors() {
    for (int j = 0; j < neighbors; ++j) {
      received.push_back(fresh());
      sent.push_back(fresh());
      edges.push_back({.sign = j == 0 ? 1.0 : -1.0,
                       .received = fresh(),
                       .average = fresh(),
                       .parameters = received.back(),
                       .prepared = fresh()});
    }
  }

  at::Tensor fresh() const {
    return at::full({layout->numel()}, 0.5, bench_floats());
  }
};

struct rule {
  std::string name;
  /// Vectors read plus vectors written.
  int streams;
  std::function<void(vectors&)> run;
};

std::vector<rule> rules() {
  constexpr int e = neighbors;
  return {
    {"D-SGD averaging", e + 2,
     [](vectors& x) { average_uniformly(x.weights, x.received, x.next); }},
    {"gossip", 2 * e + 2,
     [](vectors& x) { gossip(x.weights, x.received, x.sent, x.next); }},
    {"PDMM-SGD", 3 * e + 3,
     [](vectors& x) {
       pdmm_sgd({}, 0.01, *x.layout, {x.weights, x.gradient, x.edges, x.next});
     }},
    {"ADMM-SGD", 5 * e + 3,
     [](vectors& x) {
       pdmm_sgd({}, 0.01, *x.layout,
                {x.weights, x.gradient, x.edges, x.next, /*averaging=*/true});
     }},
    {"PDMM-ISVR", 2 * e + 3,
     [](vectors& x) {
       pdmm_isvr({}, 0.01, {x.weights, x.gradient, x.edges, x.next});
     }},
    {"ADMM-ISVR", 4 * e + 3,
     [](vectors& x) {
       pdmm_isvr({}, 0.01,
                 {x.weights, x.gradient, x.edges, x.next, /*averaging=*/true});
     }},
    {"C-ADMM", e + 5,
     [](vectors& x) {
       c_admm({}, x.weights, x.gradient, x.received, x.multiplier, x.next);
     }},
    {"delay compensation", 4,
     [](vectors& x) {
       compensate_delay(x.gradient, x.weights, x.received[0], 2, x.next);
     }},
    {"CaPS detection, exact", 2,
     [](vectors& x) {
       benchmark::DoNotOptimize(
         unchanged_percent(x.weights, x.received[0], x.regions));
     }},
    {"CaPS detection, rounded", 2,
     [](vectors& x) {
       benchmark::DoNotOptimize(
         unchanged_percent(x.weights, x.received[0], x.regions, 4));
     }},
  };
}

double bytes_of(const vectors& x, int streams) {
  return static_cast<double>(x.layout->numel()) * 4 * streams;
}

/// Copies one of the vectors.
std::function<void()> copy_of(const std::shared_ptr<vectors>& memory) {
  if (!memory->weights.is_cpu())
    return [=] { memory->sent[0].copy_(memory->weights); };
  return [=] {
    std::memcpy(memory->sent[0].data_ptr(), memory->weights.data_ptr(),
                memory->weights.nbytes());
    benchmark::ClobberMemory();
  };
}

} // namespace

void register_consensus_benchmarks() {
  for (const auto& tested_rule : rules())
    benchmark::RegisterBenchmark(
      (tested_rule.name + "/resnet18").c_str(),
      [tested_rule](benchmark::State& state) {
        vectors memory;
        for (auto _ : state)
          tested_rule.run(memory);
        state.SetBytesProcessed(
          static_cast<int64_t>(bytes_of(memory, tested_rule.streams)
                               * static_cast<double>(state.iterations())));
      })
      ->Unit(benchmark::kMicrosecond);
}

std::vector<ratio> consensus_ratios() {
  auto numel = static_cast<double>(layout_of("resnet18")->numel());
  std::vector<ratio> result;
  for (const auto& tested_rule : rules())
    result.push_back({.name = tested_rule.name + ", resnet18",
                      .baseline = "memcpy",
                      .how = ratio_kind::relative_throughput,
                      .subject_bytes = numel * 4 * tested_rule.streams,
                      .baseline_bytes = numel * 8,
                      .prepare = [tested_rule]() -> workload_pair {
                        auto memory = std::make_shared<vectors>();
                        return {[=] { tested_rule.run(*memory); },
                                copy_of(memory)};
                      }});
  return result;
}

} // namespace caps::bench
