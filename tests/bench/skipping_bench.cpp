// Compares the cost of CaPS change detection with a gradient computation. Uses
// one thread and batch size 32, as in the published runs.

#include "tests/bench/benchmarks.hpp"
#include "tests/support/set_options.hpp"

#include "models/compression/stream_compressor.hpp"
#include "models/training/gradient.hpp"

#include <ATen/CPUGeneratorImpl.h>
#include <ATen/ops/empty_like.h>
#include <ATen/ops/full.h>
#include <ATen/ops/zeros.h>

#include <fmt/format.h>

namespace caps::bench {

namespace {

constexpr int64_t batch_size = 32;

/// In the reference implementation, detection takes 5 to 83% of a step.
constexpr double goal = 0.02;

/// A model, a batch and a CaPS compressor.
struct skipping_fixture {
  std::shared_ptr<const net> model;
  at::Tensor weights, gradient, computed, buffers;
  batch data;
  random_stream stream{1};
  std::unique_ptr<stream_compressor> sender;

  skipping_fixture(const std::string& name, test::option_values options) {
    model = built_in_nets().at(name).factory()->make(
      {.sample = {1, 28, 28}, .classes = 10});
    const auto& layout = model->layout();
    weights = at::full({layout.numel()}, 0.01, at::kFloat);
    gradient = at::full({layout.numel()}, 1e-6, at::kFloat);
    computed = at::empty_like(gradient);
    buffers = at::zeros({layout.buffer_numel()}, at::kFloat);
    data.input = at::full({batch_size, 1, 28, 28}, 0.5, at::kFloat);
    data.target = at::zeros({batch_size}, at::kLong);
    options.insert({{"block", int64_t{0}},
                    {"round_factor", 4.0},
                    {"unchange_rate", 10.0},
                    {"precision", std::string{"full"}}});
    sender = test::configured(built_in_stream_compressors(), "caps",
                              std::move(options))
               ->make(layout, stream);
    sender->start(weights);
  }

  void compute() {
    compute_gradient(*model, {weights, computed, buffers}, data, /*seed=*/1);
  }

  // All regions are skipped, so only detection is timed.

  void skip_parameters() {
    static_cast<void>(sender->encode_parameters(weights, stream));
  }

  /// Also accumulates the error feedback residual.
  void skip_gradient() {
    static_cast<void>(
      sender->encode_gradient({gradient, weights, 1e-9}, stream));
  }
};

ratio detection(const std::string& net, const std::string& elements,
                const std::string& values = "full") {
  return {
    .name = fmt::format("CaPS detection, {}, {}, {}", elements, values, net),
    .baseline = "gradient",
    .how = ratio_kind::relative_cost,
    .goal = goal,
    .prepare = [=]() -> workload_pair {
      auto memory = std::make_shared<skipping_fixture>(
        net,
        test::option_values{{"detection", elements}, {"precision", values}});
      return {[=] { memory->skip_parameters(); }, [=] { memory->compute(); }};
    }};
}

ratio skipped_gradient(const std::string& net, int64_t block) {
  return {.name = block > 0
                    ? fmt::format("CaPS, blocks of {} left out, {}", block, net)
                    : "CaPS, gradient left out, " + net,
          .baseline = "gradient",
          .how = ratio_kind::relative_cost,
          .goal = goal,
          .prepare = [=]() -> workload_pair {
            auto memory = std::make_shared<skipping_fixture>(
              net, test::option_values{{"block", block}});
            return {[=] { memory->skip_gradient(); },
                    [=] { memory->compute(); }};
          }};
}

} // namespace

std::vector<ratio> skipping_ratios() {
  return {detection("lenet5", "all"),       detection("lenet5", "random"),
          detection("lenet5", "history"),   detection("cnn1", "all"),
          detection("cnn1", "all", "half"), skipped_gradient("lenet5", 0),
          skipped_gradient("lenet5", 64),   skipped_gradient("cnn1", 0),
          skipped_gradient("cnn1", 64)};
}

} // namespace caps::bench
