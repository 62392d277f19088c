// Applies a scenario's loss options to a C++ model.

#include "models/nets/loss.hpp"

#include "messages/base/errors.hpp"

#include <ATen/Functions.h>

namespace caps {

namespace {

/// Wraps a model and replaces its loss. `analytic_gradient` and `sums_loss` are
/// not forwarded, because they describe the model's own loss. The new loss is
/// always a mean, and autograd computes its gradient.
class net_with_loss final : public net {
public:
  net_with_loss(std::shared_ptr<const net> model, loss_options options,
                int64_t classes)
    : net(model->layout_ptr()), model_(std::move(model)),
      options_(std::move(options)), classes_(classes) {}

  at::Tensor forward(const forward_pass& pass,
                     const at::Tensor& input) const override {
    return model_->forward(pass, input);
  }

  at::Tensor loss(const at::Tensor& output,
                  const at::Tensor& target) const override {
    if (options_.kind == "mse")
      return at::mse_loss(output,
                          classes_ > 0 ? one_hot(output, target) : target);
    if (options_.kind == "binary_cross_entropy")
      return at::binary_cross_entropy_with_logits(output,
                                                  one_hot(output, target));
    return at::cross_entropy_loss(output, target, /*weight=*/{},
                                  at::Reduction::Mean, /*ignore_index=*/-100,
                                  options_.label_smoothing);
  }

  int64_t multiply_adds() const override { return model_->multiply_adds(); }

private:
  /// Returns one-hot targets shaped like `output`.
  static at::Tensor one_hot(const at::Tensor& output,
                            const at::Tensor& target) {
    return at::zeros_like(output.detach()).scatter_(1, target.unsqueeze(1), 1);
  }

  std::shared_ptr<const net> model_;
  loss_options options_;
  int64_t classes_;
};

} // namespace

void loss_options::describe(option_visitor& visitor) {
  visitor.choice(
    "loss", kind, {"default", "cross_entropy", "binary_cross_entropy", "mse"},
    "the loss function. default: the model's own, which is cross entropy for "
    "classifiers. binary_cross_entropy: one yes-or-no decision per class. mse: "
    "mean squared error, against one-hot targets if the data has classes");
  visitor.real(
    "label_smoothing", label_smoothing, between_open(0, 1),
    "fraction of each target's probability that is spread evenly over all "
    "classes (Szegedy et al. 2016); only with cross entropy");
  if (kind == "mse" || kind == "binary_cross_entropy")
    visitor.mark_conflicting("label_smoothing",
                             "it applies only to cross entropy");
}

std::shared_ptr<const net> with_loss(std::shared_ptr<const net> model,
                                     const loss_options& options,
                                     const data_shape& data) {
  if (options.kind == "default" && options.label_smoothing == 0)
    return model;
  if (data.vocabulary > 0
      && (options.label_smoothing > 0 || options.kind != "cross_entropy"))
    throw input_error(
      "text requires plain cross entropy, which defines perplexity; remove "
      "training.loss and training.label_smoothing");
  if (data.vocabulary > 0)
    return model;
  if (data.classes == 0 && options.kind != "mse")
    throw input_error("training.loss: cross entropy requires class labels, but "
                      "the data has none; use \"mse\"");
  return std::make_shared<net_with_loss>(std::move(model), options,
                                         data.classes);
}

} // namespace caps
