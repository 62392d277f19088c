// Compares LeNet-5 loss landscape evaluation with a plain LibTorch loop, on one
// thread each.

#include "tests/bench/benchmarks.hpp"
#include "tests/support/set_options.hpp"

#include "models/base/random_stream.hpp"
#include "models/tensor/parameter_vector.hpp"
#include "models/training/landscape/plane_losses.hpp"

#include <ATen/CPUGeneratorImpl.h>
#include <ATen/TensorOperators.h>
#include <ATen/core/grad_mode.h>
#include <ATen/ops/conv2d.h>
#include <ATen/ops/cross_entropy_loss.h>
#include <ATen/ops/empty.h>
#include <ATen/ops/linear.h>
#include <ATen/ops/max_pool2d.h>
#include <ATen/ops/relu.h>
#include <ATen/ops/zeros.h>

#include <algorithm>
#include <numeric>
#include <string>

namespace caps::bench {

namespace {

constexpr int64_t samples = 2000;

/// A plane through random initial weights, with synthetic data. The values do
/// not affect timing.
struct plane_fixture {
  std::shared_ptr<const net> model;
  dataset_pair data;
  std::vector<int64_t> indices = std::vector<int64_t>(samples);
  parameter_plane plane;
  at::Tensor buffers = at::zeros({0});
  batch all;
  double at = 0;

  plane_fixture() {
    data = test::configured(built_in_datasets(), "synthetic",
                            {{"train", samples}, {"test", int64_t{1}}})
             ->make({{}, 1});
    model = built_in_nets().at("lenet5").factory()->make(data.train->shape());
    const auto& layout = model->layout();
    plane.origin = at::empty({layout.numel()}, at::kFloat);
    initialize(layout, initialization::uniform_fan_in,
               at::detail::createCPUGenerator(1), plane.origin, buffers);
    random_stream stream{1};
    plane.first = random_direction(layout, plane.origin, stream);
    plane.second = random_direction(layout, plane.origin, stream);
    std::iota(indices.begin(), indices.end(), int64_t{0});
    all = data.train->gather(indices, at::kFloat);
  }

  /// The next point of a grid.
  double next() { return at = at < 1 ? at + 0.04 : -1; }

  /// Evaluates a point with plain LibTorch, in batches of `size`.
  double plain(double a, double b, int64_t size) const {
    at::NoGradGuard no_grad;
    auto weights = plane.origin + plane.first * a + plane.second * b;
    auto p = parameter_views(model->layout(), weights);
    double sum = 0;
    for (int64_t first = 0; first < samples; first += size) {
      auto n = std::min(size, samples - first);
      auto x = all.input.narrow(0, first, n);
      x = at::max_pool2d(at::relu(at::conv2d(x, p[0], p[1], {1, 1}, {2, 2})),
                         {2, 2}, {2, 2});
      x = at::max_pool2d(at::relu(at::conv2d(x, p[2], p[3])), {2, 2}, {2, 2});
      x = at::relu(at::linear(x.flatten(1), p[4], p[5]));
      x = at::linear(at::relu(at::linear(x, p[6], p[7])), p[8], p[9]);
      sum += at::cross_entropy_loss(x, all.target.narrow(0, first, n), {}, 2)
               .item<double>();
    }
    return sum;
  }
};

workload_pair against_plain(int64_t size) {
  auto memory = std::make_shared<plane_fixture>();
  auto losses = std::make_shared<plane_losses>(
    memory->model, memory->plane, memory->buffers, *memory->data.train,
    memory->indices);
  return {[=] { losses->at(memory->next(), 0.5); },
          [=] { memory->plain(memory->next(), 0.5, size); }};
}

} // namespace

std::vector<ratio> landscape_ratios() {
  std::vector<ratio> result;
  for (int64_t size : {100, 500})
    result.push_back({.name = "landscape, LeNet-5, 2,000 samples",
                      .baseline = "LibTorch, by " + std::to_string(size),
                      .how = ratio_kind::speedup,
                      .goal = 2,
                      .prepare = [=] { return against_plain(size); }});
  return result;
}

} // namespace caps::bench
