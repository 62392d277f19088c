// Benchmarks compressors on a ResNet-18-sized gradient with one thread.
// Throughput counts 4 bytes per element plus the output. The baseline is a
// memcpy of the gradient (4 bytes read, 4 written).

#include "tests/bench/benchmarks.hpp"
#include "tests/bench/layouts.hpp"
#include "tests/support/set_options.hpp"

#include "models/compression/compressor.hpp"

#include <ATen/ops/empty.h>
#include <ATen/ops/zeros_like.h>

#include <benchmark/benchmark.h>

#include <cstring>

namespace caps::bench {

namespace {

struct method {
  std::string name;
  std::string compressor;
  test::option_values options;
};

std::vector<method> methods() {
  return {
    {"top_k 1 %", "top_k", {{"ratio", 0.01}}},
    {"top_k 10 %", "top_k", {{"ratio", 0.1}}},
    {"random_k 1 %", "random_k", {{"ratio", 0.01}}},
    {"half", "half", {}},
    {"quantize8", "quantize8", {}},
    {"quantize8, stochastic",
     "quantize8",
     {{"rounding", std::string{"stochastic"}}}},
  };
}

/// The compressor and buffers of one benchmark.
struct compression_fixture {
  std::unique_ptr<compressor> subject;
  random_stream stream{1};
  at::Tensor gradient;
  at::Tensor target;
  compressed_vector sent;

  explicit compression_fixture(const method& x)
    : subject(test::configured(built_in_compressors(), x.compressor, x.options)
                ->make()),
      gradient(at::empty({layout_of("resnet18")->numel()}, at::kFloat)),
      target(at::zeros_like(gradient)) {
    auto element = gradient.data_ptr<float>();
    for (int64_t i = 0; i < gradient.numel(); ++i)
      element[i] = static_cast<float>(stream.normal());
    compress();
  }

  void compress() { sent = subject->compress(gradient, stream); }

  void decompress() { add_decompressed(sent, 0.5, target); }

  void copy() {
    std::memcpy(target.data_ptr(), gradient.data_ptr(), gradient.nbytes());
    benchmark::ClobberMemory();
  }
};

using step = void (compression_fixture::*)();

void add_benchmark(const std::string& name, const method& how, step run) {
  benchmark::RegisterBenchmark((name + "/resnet18").c_str(),
                               [=](benchmark::State& state) {
                                 compression_fixture place{how};
                                 for (auto _ : state)
                                   (place.*run)();
                                 state.counters["bytes sent"]
                                   = static_cast<double>(
                                     size_bytes(place.sent));
                               })
    ->Unit(benchmark::kMicrosecond);
}

/// Compares one operation with a memcpy of the gradient.
std::function<workload_pair()> against_copy(const method& how, step run) {
  return [=]() -> workload_pair {
    auto place = std::make_shared<compression_fixture>(how);
    return {[=] { (*place.*run)(); }, [=] { place->copy(); }};
  };
}

} // namespace

void register_compression_benchmarks() {
  for (const auto& compression : methods()) {
    add_benchmark(compression.name, compression,
                  &compression_fixture::compress);
    add_benchmark(compression.name + ", adding", compression,
                  &compression_fixture::decompress);
  }
}

std::vector<ratio> compression_ratios() {
  std::vector<ratio> result;
  for (const auto& compression : methods()) {
    compression_fixture place{compression};
    auto bytes = static_cast<double>(place.gradient.nbytes());
    result.push_back(
      {.name = compression.name + ", resnet18",
       .baseline = "memcpy",
       .how = ratio_kind::relative_throughput,
       .subject_bytes = bytes + static_cast<double>(size_bytes(place.sent)),
       .baseline_bytes = 2 * bytes,
       .prepare = against_copy(compression, &compression_fixture::compress)});
    // The memory traffic depends on the compressed data.
    result.push_back(
      {.name = compression.name + ", adding, resnet18",
       .baseline = "memcpy",
       .how = ratio_kind::relative_cost,
       .prepare = against_copy(compression, &compression_fixture::decompress)});
  }
  return result;
}

} // namespace caps::bench
