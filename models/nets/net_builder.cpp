// Builds a model layer by layer with shape inference. The built-in classifiers
// are made with it. A layer's output is `fresh` if no other layer or backward
// pass reads it, so that the next layer may overwrite it.

#include "models/nets/net_builder.hpp"

#include "messages/base/errors.hpp"
#include "models/nets/max_pool.hpp"

#include <ATen/ops/add.h>
#include <ATen/ops/mean.h>
#include <ATen/ops/relu.h>
#include <c10/util/accumulate.h>

#include <fmt/format.h>

#include <algorithm>
#include <cassert>
#include <utility>

namespace caps {

/// A sequential model.
class net_builder::chain final : public net {
public:
  chain(std::shared_ptr<const parameter_layout> layout, layers sequence,
        int64_t multiply_adds)
    : net(std::move(layout)), layers_(std::move(sequence)),
      multiply_adds_(multiply_adds) {}

  at::Tensor forward(const forward_pass& pass,
                     const at::Tensor& input) const override {
    return apply(layers_, pass, input);
  }

  int64_t multiply_adds() const override { return multiply_adds_; }

private:
  layers layers_;
  int64_t multiply_adds_;
};

net_builder::net_builder(std::string model, const data_shape& data,
                         bool supports_regression)
  : model_(std::move(model)), layout_(std::make_shared<parameter_layout>()),
    shape_(data.sample) {
  if (data.vocabulary > 0)
    throw input_error(
      fmt::format("model '{}' cannot train on text; use 'gpt'", model_));
  if (data.classes == 0 && !supports_regression)
    throw input_error(
      fmt::format("model '{}' is a classifier, but the data has regression "
                  "targets; use 'mlp' or 'least_squares'",
                  model_));
  if (data.classes == 1)
    throw input_error(fmt::format("model '{}' is a classifier and requires at "
                                  "least 2 classes, but the data has {}",
                                  model_, data.classes));
  for (auto extent : shape_)
    if (extent < 1)
      throw input_error(
        fmt::format("model '{}' requires non-empty samples, got shape {}",
                    model_, shape_text(shape_)));
}

net_builder& net_builder::expect_images(int64_t side_min) {
  if (shape_.size() != 3 || shape_[1] < side_min || shape_[2] < side_min)
    throw input_error(
      fmt::format("model '{0}' requires images [channels, height, width] of at "
                  "least {1} x {1} pixels, got shape {2}",
                  model_, side_min, shape_text(shape_)));
  return *this;
}

net_builder& net_builder::conv(std::string_view name,
                               const conv2d::options& options) {
  std::string full{name};
  expect_fit(full, options.kernel);
  conv2d added{*layout_, full, in(), options};
  shape_ = {added.out().channels, added.out().height, added.out().width};
  multiply_adds_ += added.multiply_adds();
  return append(added, /*fresh=*/true);
}

net_builder& net_builder::batch_norm(std::string_view name) {
  return append(caps::batch_norm{*layout_, std::string{name}, channels()},
                /*fresh=*/true);
}

net_builder& net_builder::group_norm(std::string_view name,
                                     int64_t group_channels) {
  auto size = std::min(group_channels, channels());
  if (channels() % size != 0)
    throw input_error(
      fmt::format("model '{}' cannot normalize {} in groups of {}: {} channels "
                  "are not a multiple of the group size",
                  model_, name, group_channels, channels()));
  return append(caps::group_norm{*layout_, std::string{name}, channels(),
                                 channels() / size},
                /*fresh=*/true);
}

net_builder& net_builder::relu() {
  // Work in place if nothing else needs the previous layer's output.
  if (fresh_)
    append([](const forward_pass&, at::Tensor x) { return at::relu_(x); },
           /*fresh=*/false);
  else
    append([](const forward_pass&, const at::Tensor& x) { return at::relu(x); },
           /*fresh=*/false);
  after_relu_ = true;
  return *this;
}

net_builder& net_builder::max_pool(const window& geometry) {
  expect_fit("max pooling", geometry);
  shape_[1] = geometry.positions(shape_[1]);
  shape_[2] = geometry.positions(shape_[2]);
  // ReLU commutes with max pooling and is cheaper on the pooled output.
  auto then_relu = after_relu_;
  if (then_relu)
    layers_.pop_back();
  append(
    [geometry](const forward_pass&, const at::Tensor& input) {
      return caps::max_pool(input, geometry);
    },
    /*fresh=*/true);
  return then_relu ? relu() : *this;
}

net_builder& net_builder::global_average() {
  shape_ = {in().channels};
  return append([](const forward_pass&,
                   const at::Tensor& x) { return at::mean(x, {2, 3}); },
                /*fresh=*/true);
}

net_builder& net_builder::flatten() {
  if (shape_.size() == 1)
    return *this;
  shape_ = {c10::multiply_integers(shape_)};
  return append(
    [](const forward_pass&, const at::Tensor& x) { return x.flatten(1); },
    /*fresh=*/false);
}

net_builder& net_builder::dropout(double rate) {
  return rate > 0 ? append(caps::dropout{rate}, /*fresh=*/false) : *this;
}

net_builder& net_builder::channel_dropout(double rate) {
  using unit = caps::dropout::unit;
  return rate > 0 ? append(caps::dropout{rate, unit::channel}, /*fresh=*/false)
                  : *this;
}

net_builder& net_builder::linear(std::string_view name, int64_t outputs) {
  assert(shape_.size() == 1);
  caps::linear added{*layout_, std::string{name}, shape_.front(), outputs};
  shape_ = {outputs};
  multiply_adds_ += added.multiply_adds();
  return append(added, /*fresh=*/true);
}

net_builder& net_builder::squeeze() {
  shape_.clear();
  return append(
    [](const forward_pass&, const at::Tensor& x) { return x.squeeze(1); },
    /*fresh=*/false);
}

net_builder& net_builder::sum(const branch& body, const branch& shortcut) {
  // Set the earlier layers aside, and build each branch from the same input
  // shape.
  auto before = std::exchange(layers_, {});
  auto start = shape_;
  fresh_ = false; // the other branch reads it too
  after_relu_ = false;
  body(*this);
  auto left = std::exchange(layers_, {});
  auto end = std::exchange(shape_, start);
  fresh_ = false;
  after_relu_ = false;
  shortcut(*this);
  auto right = std::exchange(layers_, std::move(before));
  if (shape_ != end)
    throw input_error(
      fmt::format("model '{}' adds branches of shapes {} and {}", model_,
                  shape_text(end), shape_text(shape_)));
  return append(
    [left, right](const forward_pass& pass, const at::Tensor& input) {
      return at::add(apply(left, pass, input), apply(right, pass, input));
    },
    /*fresh=*/true);
}

std::shared_ptr<const net> net_builder::finish() {
  // The last weight belongs to the output layer, because layers register their
  // parameters in the order in which they run. Muon leaves that layer to AdamW.
  const auto& entries = layout_->entries();
  for (auto i = entries.size(); i-- > 0;)
    if (is_weight(entries[i].role)) {
      layout_->set_role(i, parameter_role::output);
      break;
    }
  return std::make_shared<chain>(std::move(layout_), std::move(layers_),
                                 multiply_adds_);
}

at::Tensor net_builder::apply(const layers& sequence, const forward_pass& pass,
                              at::Tensor activations) {
  for (const auto& next : sequence)
    activations = next(pass, activations);
  return activations;
}

net_builder& net_builder::append(layer next, bool fresh) {
  layers_.push_back(std::move(next));
  fresh_ = fresh;
  after_relu_ = false;
  return *this;
}

image_shape net_builder::in() const {
  assert(shape_.size() == 3);
  return {shape_[0], shape_[1], shape_[2]};
}

void net_builder::expect_fit(const std::string& description,
                             const window& geometry) const {
  auto input = in();
  if (geometry.positions(input.height) < 1
      || geometry.positions(input.width) < 1)
    throw input_error(fmt::format(
      "model '{0}' does not fit the data: {1} has a window of {2} x {2} and "
      "its input is only {3}",
      model_, description, geometry.size, to_text(input)));
}

} // namespace caps
