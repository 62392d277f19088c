// Tests that compression on a device matches the CPU.

#include "tests/support/catch.hpp"
#include "tests/support/emulated_device.hpp"
#include "tests/support/set_options.hpp"

#include "models/compression/compressor.hpp"
#include "models/compression/selection.hpp"

#include <ATen/ops/arange.h>
#include <ATen/ops/equal.h>
#include <ATen/ops/zeros.h>

#include <limits>

namespace device_compression_test {

namespace {

using caps::test::device_to_test;

at::Tensor sine_values(int64_t n, at::ScalarType dtype) {
  return at::arange(n, at::kDouble).mul(0.37).sin().to(dtype);
}

void check_same(const at::Tensor& on_device, const at::Tensor& on_cpu) {
  REQUIRE(on_device.defined() == on_cpu.defined());
  if (!on_cpu.defined())
    return;
  CHECK(on_device.is_cpu());
  CHECK(on_device.scalar_type() == on_cpu.scalar_type());
  CHECK(at::equal(on_device, on_cpu));
}

} // namespace

TEST_CASE("device and CPU compression are bit-identical",
          "[device_compression]") {
  struct setting {
    const char* name;
    caps::test::option_values options;
  };
  auto [name, options] = GENERATE(values<setting>({
    {"top_k", {{"ratio", 0.05}}},
    {"top_k", {{"ratio", 0.5}}},
    {"top_k", {{"ratio", 0.05}, {"precision", std::string{"half"}}}},
    {"random_k", {{"ratio", 0.05}}},
    {"random_k", {{"ratio", 0.05}, {"unbiased", true}}},
    {"quantize8", {}},
    {"quantize8", {{"block", int64_t{100}}}},
    {"quantize8", {{"rounding", std::string{"stochastic"}}}},
    {"quantize8",
     {{"block", int64_t{100}}, {"rounding", std::string{"stochastic"}}}},
    {"quantize4", {}},
    {"half", {}},
  }));
  INFO(name);
  auto method
    = caps::test::configured(caps::built_in_compressors(), name, options)
        ->make();
  auto dtype = GENERATE(at::kFloat, at::kDouble);
  for (int64_t n : {1, 99, 100, 5000}) {
    INFO(n);
    auto x = sine_values(n, dtype);
    // Include ties, all-zero blocks and near-zero blocks.
    x.slice(0, 0, n, 7).fill_(0.5);
    if (n == 5000) {
      x.narrow(0, 1000, 1000).zero_();
      x.narrow(0, 3000, 500).mul_(1e-30);
    }
    caps::random_stream stream{3}, again{3};
    auto on_cpu = method->compress(x, stream);
    auto on_device = method->compress(x.to(device_to_test()), again);
    CHECK(stream.save() == again.save());
    CHECK(on_device.seed == on_cpu.seed);
    check_same(on_device.values, on_cpu.values);
    check_same(on_device.indices, on_cpu.indices);
    check_same(on_device.scales, on_cpu.scales);

    auto old = sine_values(n, dtype).add_(1);
    for (auto weight : {-1., 0.3}) {
      auto a = old.clone(), b = old.to(device_to_test());
      caps::add_decompressed(on_cpu, weight, a);
      caps::add_decompressed(on_cpu, weight, b);
      CHECK(at::equal(b.cpu(), a));
    }
    auto a = old.clone(), b = old.to(device_to_test());
    caps::decompress(on_cpu, a);
    caps::decompress(on_cpu, b);
    CHECK(at::equal(b.cpu(), a));
  }
}

TEST_CASE("device quantization of subnormals matches the CPU",
          "[device_compression]") {
  auto method
    = caps::test::configured(caps::built_in_compressors(), "quantize8", {})
        ->make();
  auto x = sine_values(600, at::kFloat);
  x.narrow(0, 256, 256).mul_(1e-40);
  caps::random_stream stream{1};
  auto on_cpu = method->compress(x, stream);
  auto on_device = method->compress(x.to(device_to_test()), stream);
  check_same(on_device.values, on_cpu.values);
  x[300] = std::numeric_limits<float>::quiet_NaN();
  CHECK_THROWS_AS(method->compress(x.to(device_to_test()), stream),
                  caps::diverged_error);
}

TEST_CASE("top-k on a device ranks NaN highest", "[device_compression]") {
  auto x = sine_values(2000, at::kFloat);
  x[700] = std::numeric_limits<float>::quiet_NaN();
  x[20] = -std::numeric_limits<float>::infinity();
  for (int64_t count : {0, 1, 2, 50, 2000}) {
    auto on_cpu = caps::largest_elements(x, count);
    auto on_device = caps::largest_elements(x.to(device_to_test()), count);
    check_same(on_device.indices, on_cpu.indices);
    CHECK(at::equal(on_device.values.nan_to_num(), on_cpu.values.nan_to_num()));
  }
}

TEST_CASE("top-k on a device breaks any number of ties as on the CPU",
          "[device_compression]") {
  auto type = GENERATE(at::kFloat, at::kDouble);
  auto levels = GENERATE(1, 10, 100, 1000);
  auto x = sine_values(2001, type).mul(levels).round();
  for (int64_t count : {1, 51, 1000, 2001}) {
    auto on_cpu = caps::largest_elements(x, count);
    auto on_device = caps::largest_elements(x.to(device_to_test()), count);
    check_same(on_device.indices, on_cpu.indices);
    check_same(on_device.values, on_cpu.values);
  }
}

} // namespace device_compression_test
