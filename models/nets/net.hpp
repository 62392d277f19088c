// The interface of models written in C++. `make_native_task` turns such a model
// into the `task` that nodes train.

#pragma once

#include "messages/base/options.hpp"
#include "messages/base/registry.hpp"
#include "models/tensor/parameter_layout.hpp"

#include <ATen/core/Generator.h>
#include <ATen/core/Tensor.h>
#include <c10/core/ScalarType.h>

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace caps {

/// The input shape and class count of a dataset, from which a model is built.
struct data_shape {
  /// One sample without the batch dimension: [channels, height, width], or
  /// [features].
  std::vector<int64_t> sample;
  /// Number of classes; 0 for regression.
  int64_t classes = 0;
  /// Number of distinct token ids if samples are token sequences, else 0.
  int64_t vocabulary = 0;
  /// Whether the loss is a cross entropy per token in nats, so that its
  /// exponential is a perplexity.
  bool has_perplexity = false;
};

/// Task-defined metrics by name.
using named_metrics = std::map<std::string, double>;

/// Per-node state for one forward pass. The model itself is shared by all nodes
/// and threads of a process.
struct forward_pass {
  /// Views of the parameters in layout order.
  std::span<const at::Tensor> parameters;
  /// Views of the buffers in layout order; written to when `training`.
  std::span<const at::Tensor> buffers;
  /// Dropout is on and BatchNorm uses and updates batch statistics.
  bool training = false;
  /// The node's generator, required when training with dropout. Always a CPU
  /// generator.
  at::Generator generator;
};

/// Initial flat parameters and buffers supplied with a model.
struct preset_weights {
  at::Tensor weights;
  at::Tensor buffers;
};

/// Loss and accuracy of one training batch.
struct gradient_summary {
  /// Mean loss per sample, even if the gradient is that of the sum.
  double loss = 0;
  /// Correctly classified samples; 0 for regression.
  int64_t correct = 0;
  /// Samples in the batch, or a Python task's `count` rounded up; may be 0.
  int64_t samples = 0;
  /// Means over the batch.
  named_metrics metrics{};
  /// A Python task's `count`, if that differs from `samples`.
  std::optional<double> fractional_count{};
  /// In the summary of several batches: for each metric, the weight of the
  /// batches that have reported it. Empty for a single batch.
  named_metrics metric_weights{};
  /// The gradient's L2 norm, if it came from a device with the other numbers.
  std::optional<double> norm{};

  /// The batch's weight in means.
  double weight() const {
    return fractional_count.value_or(static_cast<double>(samples));
  }

  /// The weight of `metrics[name]` in means.
  double weight_of(const std::string& name) const {
    auto found = metric_weights.find(name);
    return found != metric_weights.end() ? found->second : weight();
  }
};

/// A stateless model: a parameter layout and a function of (parameters, input).
/// Immutable, so all nodes share one instance.
class net {
public:
  explicit net(std::shared_ptr<const parameter_layout> layout)
    : layout_(std::move(layout)) {}

  virtual ~net() = default;

  const parameter_layout& layout() const noexcept { return *layout_; }

  const std::shared_ptr<const parameter_layout>& layout_ptr() const noexcept {
    return layout_;
  }

  /// Maps a batch [n, sample...] to logits [n, classes], or to [n] for
  /// regression. A language model returns [n, length, vocabulary].
  virtual at::Tensor forward(const forward_pass& pass,
                             const at::Tensor& input) const = 0;

  /// Returns the scalar training loss. The default is the mean cross entropy of
  /// the logits against class indices or token ids.
  virtual at::Tensor loss(const at::Tensor& output,
                          const at::Tensor& target) const;

  /// Whether `loss` reduces by sum instead of mean.
  virtual bool sums_loss() const { return false; }

  /// Overwrites `gradient` with a closed-form gradient of `loss` if that is
  /// faster than autograd; otherwise returns `nullopt`. `weights` and
  /// `gradient` have shape [P].
  virtual std::optional<gradient_summary>
  analytic_gradient(const at::Tensor& /*weights*/, const at::Tensor& /*input*/,
                    const at::Tensor& /*target*/,
                    const at::Tensor& /*gradient*/) const {
    return std::nullopt;
  }

  /// Multiply-adds per sample in the forward pass of convolutions and linear
  /// layers.
  virtual int64_t multiply_adds() const = 0;

private:
  std::shared_ptr<const parameter_layout> layout_;
};

using net_factory
  = factory<std::shared_ptr<const net>, const data_shape& /* of the data */>;

/// The built-in models.
registry<net_factory> built_in_nets();

/// Weight initialization scheme.
enum class initialization : uint8_t {
  /// As LibTorch does: weights and biases uniform in +-1/sqrt(fan_in).
  uniform_fan_in,
  /// He et al. 2015: weights normal with variance 2/fan_in, biases 0.
  he,
};

/// Initializes `weights` randomly and `buffers` to their initial values. The
/// same generator state gives the same weights on every device.
void initialize(const parameter_layout& layout, initialization scheme,
                const at::Generator& generator, const at::Tensor& weights,
                const at::Tensor& buffers);

/// Size and compute cost of a model, for listings and scenario checks.
struct net_summary {
  /// Number of trainable parameters.
  int64_t parameters = 0;
  /// Number of buffer elements (BatchNorm statistics).
  int64_t buffers = 0;
  /// Size of parameters and buffers.
  int64_t bytes = 0;
  /// Per sample, in the forward pass.
  int64_t multiply_adds = 0;
};

/// Summarizes `model` for parameters of type `dtype`.
net_summary summarize(const net& model, at::ScalarType dtype);

} // namespace caps
