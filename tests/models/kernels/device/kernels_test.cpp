// Tests update rules on the emulated GPU (emulated_device.hpp). The test
// models.reference_emulated runs the golden trajectories on it.

#include "tests/support/catch.hpp"
#include "tests/support/emulated_device.hpp"
#include "tests/support/set_options.hpp"

#include "models/kernels/fused_pass.hpp"
#include "models/kernels/nearest_half.hpp"
#include "models/kernels/norms.hpp"
#include "models/optim/optimizer.hpp"

#include <ATen/ops/allclose.h>
#include <ATen/ops/arange.h>
#include <ATen/ops/empty_like.h>
#include <ATen/ops/equal.h>
#include <ATen/ops/zeros_like.h>

namespace kernels_test {

using caps::test::device_to_test;

namespace {

at::Tensor wave(int64_t n, double phase, at::ScalarType dtype) {
  return at::arange(n, at::kDouble).mul(0.37).add(phase).sin().to(dtype);
}

bool same_bits(const at::Tensor& on_device, const at::Tensor& on_cpu) {
  return at::equal(on_device.cpu(), on_cpu);
}

} // namespace

TEST_CASE("a rule on a device matches the CPU", "[kernels]") {
  auto dtype = GENERATE(at::kFloat, at::kDouble);
  for (int64_t n : {0, 1, 5000}) {
    auto a = wave(n + 3, 0, dtype), b = wave(n + 3, 0.7, dtype);
    auto rule = [c = caps::coefficient{0.3}](auto x, auto y) {
      using std::max;
      using std::nearbyint;
      using std::sqrt;
      auto sum = c * x + x * y;
      auto root = sqrt(x * x + y * y + c);
      return std::make_tuple(max(sum, y) / root,
                             nearbyint(root + sum) - caps::nearest_half(x));
    };
    auto run = [&](c10::Device device) {
      auto x = a.to(device, dtype, false, true);
      auto u = at::zeros_like(x), v = at::zeros_like(x);
      caps::fused_pass({3, n}, caps::into(u, v), caps::from(x, b.to(device)),
                       rule);
      // The output may alias an input.
      caps::fused_pass({2, n}, caps::into(x), caps::from(x),
                       [](auto e) { return e + e; });
      return std::array{u.cpu(), v.cpu(), x.cpu()};
    };
    auto on_device = run(device_to_test());
    auto on_cpu = run(at::kCPU);
    for (size_t i = 0; i < on_cpu.size(); ++i)
      CHECK(at::equal(on_device[i], on_cpu[i]));
  }
}

TEST_CASE("a rule on a device counts in each range", "[kernels]") {
  auto dtype = GENERATE(at::kFloat, at::kDouble, at::kHalf);
  auto run = [&](c10::Device device) {
    auto x = wave(5000, 0, dtype).to(device);
    auto y = x.clone();
    y.slice(0, 0, 5000, 3).add_(1);
    std::vector<caps::element_range> ranges{
      {0, 7}, {7, 3001}, {4000, 0}, {4000, 1000}};
    std::vector<int64_t> result;
    auto take = [&](size_t, int64_t count) { result.push_back(count); };
    caps::counting_pass(
      ranges, caps::into(), caps::from(x, y),
      [](auto a, auto b) { return a != b; }, take);
    caps::counting_pass(
      ranges, caps::into(y), caps::from(x, y),
      [](auto a, auto b) { return std::tuple{a + b, a == b}; }, take);
    result.push_back(static_cast<int64_t>(1e6 * y.cpu().sum().item<double>()));
    return result;
  };
  CHECK(run(device_to_test()) == run(at::kCPU));
}

TEST_CASE("a rule on a device can swap its inputs", "[kernels]") {
  auto a = wave(10, 0, at::kFloat), b = wave(10, 1, at::kFloat);
  auto x = a.to(device_to_test()), y = b.to(device_to_test());
  caps::fused_pass(caps::into(x, y), caps::from(x, y),
                   [](auto u, auto v) { return std::tuple{v, u}; });
  CHECK(same_bits(x, b));
  CHECK(same_bits(y, a));
}

TEST_CASE("batched norms on a device match the CPU", "[kernels]") {
  auto dtype = GENERATE(at::kFloat, at::kDouble, at::kHalf);
  auto x = wave(5000, 0, dtype);
  std::vector<caps::element_range> ranges{{0, 7}, {7, 3001}, {4000, 1000}};
  auto on_device = caps::norms(x.to(device_to_test()), ranges);
  auto on_cpu = caps::norms(x, ranges);
  for (size_t i = 0; i < ranges.size(); ++i)
    CHECK(on_device.at(i) == Approx(on_cpu.at(i)).epsilon(1e-4));
  CHECK(caps::norms(x.to(device_to_test()), {}).empty());
}

TEST_CASE("optimizers on a device match the CPU", "[kernels]") {
  struct variant {
    const char* name;
    caps::test::option_values values;
  };
  const std::vector<variant> variants{
    {"sgd", {{"momentum", 0.9}, {"nesterov", true}, {"weight_decay", 0.1}}},
    {"adam", {{"amsgrad", true}}},
    {"adamw", {}},
    {"lars", {{"weight_decay", 0.1}}},
    {"delayed_nesterov", {{"delay", int64_t{3}}}},
  };
  auto layout = std::make_shared<caps::parameter_layout>();
  layout->add("a.weight", {60, 50}, caps::parameter_role::matrix);
  layout->add("a.bias", {60}, caps::parameter_role::bias);
  auto n = layout->numel();
  auto dtype = GENERATE(at::kFloat, at::kDouble);
  for (const auto& [name, values] : variants) {
    INFO(name);
    auto run = [&, &name = name, &values = values](c10::Device device) {
      auto options = at::device(device).dtype(dtype);
      auto choice
        = caps::test::configured(caps::built_in_optimizers(), name, values)
            ->make(layout, options);
      auto weights = wave(n, 0, dtype).to(device);
      for (int k = 1; k < 5; ++k)
        choice->step(weights, wave(n, k, dtype).to(device), weights);
      return weights.cpu();
    };
    auto on_device = run(device_to_test());
    auto on_cpu = run(at::kCPU);
    // The device sums norms in a different order.
    if (std::string_view{name} == "lars")
      CHECK(at::allclose(on_device, on_cpu, 1e-5));
    else
      CHECK(same_bits(on_device, on_cpu));
  }
}

} // namespace kernels_test
