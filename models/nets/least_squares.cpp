// Linear least-squares models, whose known minimizer makes them useful for
// testing update rules.

#include "models/nets/least_squares.hpp"

#include "messages/base/errors.hpp"

#include <ATen/ops/cat.h>
#include <ATen/ops/mv.h>
#include <ATen/ops/sub.h>

#include <fmt/format.h>

namespace caps {

namespace {

class least_squares_net final : public net {
public:
  least_squares_net(std::shared_ptr<const parameter_layout> layout,
                    bool intercept)
    : net(std::move(layout)), intercept_(intercept) {}

  at::Tensor forward(const forward_pass& pass,
                     const at::Tensor& input) const override {
    if (intercept_)
      return at::mv(input, pass.parameters[0].reshape(-1))
        .add(pass.parameters[1]);
    // Without an intercept, every parameter multiplies a feature, even one that
    // is named fc.bias.
    std::vector<at::Tensor> pieces;
    pieces.reserve(pass.parameters.size());
    for (const auto& parameter : pass.parameters)
      pieces.push_back(parameter.reshape(-1));
    return at::mv(input, at::cat(pieces));
  }

  at::Tensor loss(const at::Tensor& output,
                  const at::Tensor& target) const override {
    return at::sub(output, target).square().sum().mul(0.5);
  }

  bool sums_loss() const override { return true; }

  int64_t multiply_adds() const override {
    return layout().numel() - (intercept_ ? 1 : 0);
  }

private:
  bool intercept_;
};

void expect_regression_rows(const data_shape& data, int64_t features) {
  if (data.vocabulary > 0)
    throw input_error("model 'least_squares' cannot train on text; use 'gpt'");
  if (data.classes != 0)
    throw input_error(fmt::format("model 'least_squares' requires regression "
                                  "targets, but the data has {} classes",
                                  data.classes));
  if (data.sample.size() != 1 || data.sample[0] != features)
    throw input_error(fmt::format("model 'least_squares' has {} parameters and "
                                  "requires samples of shape [{}], got {}",
                                  features, features, shape_text(data.sample)));
}

} // namespace

void least_squares_options::describe(option_visitor& visitor) {
  visitor.integers(
    "weight", weight, at_least(1),
    "splits the coefficients into two tensors, for rules that scale by layer: "
    "fc.weight of this shape, and fc.bias of its first dimension. Their sizes "
    "must add up to the number of features. If empty, fc.weight is one row of "
    "all features");
  visitor.boolean("intercept", intercept, "add fc.bias to the prediction");
  if (!weight.empty())
    visitor.mark_ineffective(
      "intercept", "with model.weight, every parameter multiplies a feature");
}

std::shared_ptr<const net>
make_least_squares(const data_shape& data,
                   const least_squares_options& options) {
  auto layout = std::make_shared<parameter_layout>();
  if (!options.weight.empty()) {
    layout->add("fc.weight", options.weight, parameter_role::output);
    layout->add("fc.bias", {options.weight[0]}, parameter_role::bias);
  } else if (data.sample.size() == 1) {
    layout->add("fc.weight", {1, data.sample[0]}, parameter_role::output);
  }
  expect_regression_rows(data, layout->numel());
  auto intercept = options.intercept && options.weight.empty();
  if (intercept)
    layout->add("fc.bias", {1}, parameter_role::bias);
  return std::make_shared<least_squares_net>(std::move(layout), intercept);
}

} // namespace caps
