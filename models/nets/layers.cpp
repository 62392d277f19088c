// The layers from which the built-in C++ models are composed. A layer holds no
// tensors. It registers its parameters in a layout and keeps their indices, by
// which it finds their values in each `forward_pass`.

#include "models/nets/layers.hpp"

#include "messages/base/errors.hpp"

#include <ATen/ops/batch_norm.h>
#include <ATen/ops/constant_pad_nd.h>
#include <ATen/ops/conv2d.h>
#include <ATen/ops/empty.h>
#include <ATen/ops/group_norm.h>
#include <ATen/ops/layer_norm.h>
#include <ATen/ops/linear.h>
#include <ATen/ops/mul.h>
#include <ATen/ops/thnn_conv2d.h>

#include <fmt/format.h>

#include <algorithm>

namespace caps {

namespace {

constexpr double norm_epsilon = 1e-5;

/// Weight of the new batch in BatchNorm's running statistics.
constexpr double norm_momentum = 0.1;

/// cuDNN's kernels for normalization are not deterministic in every version.
constexpr bool with_cudnn = false;

/// Computes `at::conv2d` as a matrix product with the image patches (im2col).
at::Tensor im2col_conv2d(const at::Tensor& input, const at::Tensor& weight,
                         const at::Tensor& bias, const window& kernel) {
  auto [size, stride, padding] = kernel;
  // This is faster than the operator's own padding.
  auto padded
    = at::constant_pad_nd(input, {padding, padding, padding, padding});
  return at::thnn_conv2d(padded, weight, {size, size}, bias, {stride, stride},
                         {0, 0});
}

} // namespace

std::string to_text(const image_shape& shape) {
  return fmt::format("{} x {} x {}", shape.channels, shape.height, shape.width);
}

int64_t window::positions(int64_t extent) const noexcept {
  auto padded = extent + 2 * padding;
  return padded < size ? 0 : (padded - size) / stride + 1;
}

linear::linear(parameter_layout& layout, const std::string& name,
               int64_t inputs, int64_t outputs, bool bias)
  : weight_(
      layout.add(name + ".weight", {outputs, inputs}, parameter_role::matrix)),
    multiply_adds_(inputs * outputs) {
  if (bias)
    bias_ = layout.add(name + ".bias", {outputs}, parameter_role::bias);
}

at::Tensor linear::operator()(const forward_pass& pass,
                              const at::Tensor& input) const {
  return at::linear(input, pass.parameters[weight_],
                    bias_ ? pass.parameters[*bias_] : at::Tensor{});
}

conv2d::conv2d(parameter_layout& layout, const std::string& name,
               const image_shape& in, const options& config)
  : kernel_(config.kernel), out_{config.filters, kernel_.positions(in.height),
                                 kernel_.positions(in.width)},
    weight_(
      layout.add(name + ".weight",
                 {config.filters, in.channels, kernel_.size, kernel_.size},
                 parameter_role::convolution)),
    multiply_adds_(out_.numel() * in.channels * kernel_.size * kernel_.size) {
  if (config.bias)
    bias_ = layout.add(name + ".bias", {config.filters}, parameter_role::bias);
}

at::Tensor conv2d::operator()(const forward_pass& pass,
                              const at::Tensor& input) const {
  const auto& weight = pass.parameters[weight_];
  auto bias = bias_ ? pass.parameters[*bias_] : at::Tensor{};
  // oneDNN's backward pass pads a single channel to eight, which makes training
  // this layer up to 2.4 times slower. Its forward pass alone is faster.
  if (pass.training && input.size(1) == 1 && !input.is_cuda())
    return im2col_conv2d(input, weight, bias, kernel_);
  return at::conv2d(input, weight, bias, {kernel_.stride, kernel_.stride},
                    {kernel_.padding, kernel_.padding});
}

batch_norm::batch_norm(parameter_layout& layout, const std::string& name,
                       int64_t channels)
  : weight_(
      layout.add(name + ".weight", {channels}, parameter_role::norm_weight)),
    bias_(layout.add(name + ".bias", {channels}, parameter_role::norm_bias)),
    running_mean_(layout.add_buffer(name + ".running_mean", {channels}, 0)),
    running_var_(layout.add_buffer(name + ".running_var", {channels}, 1)) {}

at::Tensor batch_norm::operator()(const forward_pass& pass,
                                  const at::Tensor& input) const {
  if (pass.training && input.numel() == input.size(1))
    throw input_error(
      fmt::format("batch normalization cannot train on one value per channel: "
                  "the input has shape {}; use a larger batch or larger images",
                  shape_text(input.sizes().vec())));
  return at::batch_norm(input, pass.parameters[weight_], pass.parameters[bias_],
                        pass.buffers[running_mean_], pass.buffers[running_var_],
                        pass.training, norm_momentum, norm_epsilon, with_cudnn);
}

group_norm::group_norm(parameter_layout& layout, const std::string& name,
                       int64_t channels, int64_t groups)
  : weight_(
      layout.add(name + ".weight", {channels}, parameter_role::norm_weight)),
    bias_(layout.add(name + ".bias", {channels}, parameter_role::norm_bias)),
    groups_(groups) {}

at::Tensor group_norm::operator()(const forward_pass& pass,
                                  const at::Tensor& input) const {
  return at::group_norm(input, groups_, pass.parameters[weight_],
                        pass.parameters[bias_], norm_epsilon, with_cudnn);
}

layer_norm::layer_norm(parameter_layout& layout, const std::string& name,
                       int64_t features, bool bias)
  : weight_(
      layout.add(name + ".weight", {features}, parameter_role::norm_weight)) {
  if (bias)
    bias_ = layout.add(name + ".bias", {features}, parameter_role::norm_bias);
}

at::Tensor layer_norm::operator()(const forward_pass& pass,
                                  const at::Tensor& input) const {
  return at::layer_norm(input, {input.size(-1)}, pass.parameters[weight_],
                        bias_ ? pass.parameters[*bias_] : at::Tensor{},
                        norm_epsilon, with_cudnn);
}

at::Tensor dropout::operator()(const forward_pass& pass,
                               const at::Tensor& input) const {
  if (!pass.training || rate_ == 0)
    return input;
  // LibTorch would fall back on its global generator.
  if (!pass.generator.defined())
    throw error(fmt::format(
      "dropout with rate {} needs a random generator and got none", rate_));
  auto keep_probability = 1 - rate_;
  auto shape = input.sizes().vec();
  // One mask value per channel is broadcast over its pixels.
  if (unit_ == unit::channel)
    std::fill(shape.begin() + 2, shape.end(), 1);
  // Sample on the generator's device, so that the mask is the same for all
  // devices. `bernoulli_` takes more than twice as long.
  auto mask
    = at::empty(shape, at::device(pass.generator.device()).dtype(at::kFloat));
  mask.uniform_(0, 1, pass.generator).lt_(keep_probability);
  return at::mul(input, mask.to(input.options()).div_(keep_probability));
}

} // namespace caps
