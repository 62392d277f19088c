// The layers from which the built-in C++ models are composed.

#pragma once

#include "models/nets/net.hpp"

#include <ATen/core/Tensor.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

namespace caps {

// Stateless layers for the built-in models. A layer registers its parameters
// and buffers in a layout under their PyTorch `state_dict` names, and reads
// their values from a `forward_pass`. Layers work on any device and never
// modify their input.

/// Shape of one image or feature map.
struct image_shape {
  int64_t channels = 0;
  int64_t height = 0;
  int64_t width = 0;

  int64_t numel() const noexcept { return channels * height * width; }
};

/// Formats a shape, as in "3 x 32 x 32".
std::string to_text(const image_shape& shape);

/// A square convolution or pooling window.
struct window {
  int64_t size = 1;
  int64_t stride = 1;
  /// Padding on each side: zeros, or negative infinity for max pooling.
  int64_t padding = 0;

  /// Output size for an input of size `extent`; 0 if the window does not fit.
  int64_t positions(int64_t extent) const noexcept;
};

/// Halves height and width.
inline constexpr window pool_2x2{.size = 2, .stride = 2};

/// A linear layer, y = x Wᵀ + b, on [n, inputs].
class linear {
public:
  linear(parameter_layout& layout, const std::string& name, int64_t inputs,
         int64_t outputs, bool bias = true);

  at::Tensor operator()(const forward_pass& pass,
                        const at::Tensor& input) const;

  /// Multiply-adds per sample.
  int64_t multiply_adds() const noexcept { return multiply_adds_; }

private:
  size_t weight_;
  std::optional<size_t> bias_;
  int64_t multiply_adds_;
};

/// A two-dimensional convolution (cross-correlation) on [n, c, h, w].
class conv2d {
public:
  struct options {
    /// Output channels.
    int64_t filters = 1;
    window kernel;
    /// Disable before a normalization layer, which cancels the bias.
    bool bias = true;
  };

  /// @pre the kernel fits into `in`
  conv2d(parameter_layout& layout, const std::string& name,
         const image_shape& in, const options& config);

  at::Tensor operator()(const forward_pass& pass,
                        const at::Tensor& input) const;

  const image_shape& out() const noexcept { return out_; }

  int64_t multiply_adds() const noexcept { return multiply_adds_; }

private:
  window kernel_;
  image_shape out_;
  size_t weight_;
  std::optional<size_t> bias_;
  int64_t multiply_adds_;
};

/// Batch normalization (Ioffe and Szegedy 2015) with LibTorch's defaults:
/// epsilon 1e-5, and running statistics with momentum 0.1 and unbiased
/// variance.
class batch_norm {
public:
  batch_norm(parameter_layout& layout, const std::string& name,
             int64_t channels);

  /// Throws `input_error` when training on a single value per channel.
  at::Tensor operator()(const forward_pass& pass,
                        const at::Tensor& input) const;

private:
  size_t weight_;
  size_t bias_;
  size_t running_mean_;
  size_t running_var_;
};

/// Group normalization (Wu and He 2018), epsilon 1e-5.
class group_norm {
public:
  /// @pre `groups` divides `channels`
  group_norm(parameter_layout& layout, const std::string& name,
             int64_t channels, int64_t groups);

  at::Tensor operator()(const forward_pass& pass,
                        const at::Tensor& input) const;

private:
  size_t weight_;
  size_t bias_;
  int64_t groups_;
};

/// Layer normalization over the last dimension (Ba et al. 2016), epsilon 1e-5.
class layer_norm {
public:
  layer_norm(parameter_layout& layout, const std::string& name,
             int64_t features, bool bias);

  at::Tensor operator()(const forward_pass& pass,
                        const at::Tensor& input) const;

private:
  size_t weight_;
  std::optional<size_t> bias_;
};

/// Dropout (Srivastava et al. 2014). In training, zeroes each unit with
/// probability `rate` and scales the others by 1 / (1 - rate). Uses only the
/// generator of the forward pass.
class dropout {
public:
  /// Granularity of the mask.
  enum class unit : uint8_t {
    /// Individual elements.
    number,
    /// Whole channels, whose pixels are strongly correlated (Tompson et al.
    /// 2015; PyTorch's Dropout2d).
    channel,
  };

  /// @pre 0 <= rate < 1
  explicit dropout(double rate, unit what = unit::number)
    : rate_(rate), unit_(what) {}

  /// Throws `error` if dropout is active and the pass has no generator.
  at::Tensor operator()(const forward_pass& pass,
                        const at::Tensor& input) const;

private:
  double rate_;
  unit unit_;
};

} // namespace caps
