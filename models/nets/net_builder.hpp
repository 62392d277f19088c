#pragma once

#include "models/nets/layers.hpp"
#include "models/nets/net.hpp"

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// Builds a model layer by layer with shape inference. Each call appends a
/// layer under its PyTorch `state_dict` name, and throws `input_error` if the
/// shapes do not match.
class net_builder {
public:
  /// Builds one branch of a residual sum.
  using branch = std::function<void(net_builder&)>;

  /// Starts with the data's sample shape. `model` is the name used in error
  /// messages. Throws `input_error` for data without classes, unless the model
  /// `supports_regression`.
  net_builder(std::string model, const data_shape& data,
              bool supports_regression = false);

  /// Throws unless the samples are images of at least `side_min` x `side_min`.
  /// @pre no layer was appended yet
  net_builder& expect_images(int64_t side_min);

  net_builder& conv(std::string_view name, const conv2d::options& options);
  net_builder& batch_norm(std::string_view name);

  /// Appends group normalization with `group_channels` channels per group, or
  /// one group if there are fewer channels.
  /// @throws input_error if the channel count is not divisible by the group
  ///   size
  net_builder& group_norm(std::string_view name, int64_t group_channels);

  net_builder& relu();

  /// Appends max pooling. A directly preceding ReLU is moved after it, which
  /// gives identical results.
  net_builder& max_pool(const window& geometry);

  /// Appends global average pooling, which flattens the samples.
  net_builder& global_average();
  net_builder& flatten();
  net_builder& dropout(double rate);

  /// Drops whole channels.
  net_builder& channel_dropout(double rate);

  /// @pre samples are flat
  net_builder& linear(std::string_view name, int64_t outputs);

  /// Turns a single feature into a scalar, the output of a regression.
  net_builder& squeeze();

  /// Appends the sum of two branches. The body's parameters are registered
  /// first. An empty shortcut is the identity.
  net_builder& sum(const branch& body, const branch& shortcut);

  /// Current number of channels or features.
  int64_t channels() const noexcept { return shape_.front(); }

  /// Returns the model. The builder must not be used afterward.
  std::shared_ptr<const net> finish();

private:
  using layer
    = std::function<at::Tensor(const forward_pass&, const at::Tensor&)>;
  using layers = std::vector<layer>;

  class chain;

  static at::Tensor apply(const layers& sequence, const forward_pass& pass,
                          at::Tensor activations);

  /// @param fresh whether the following layer may overwrite this layer's output
  net_builder& append(layer next, bool fresh);
  image_shape in() const;
  void expect_fit(const std::string& description, const window& geometry) const;

  std::string model_;
  std::shared_ptr<parameter_layout> layout_;
  /// Current sample shape: [channels, height, width] or [features].
  std::vector<int64_t> shape_;
  int64_t multiply_adds_ = 0;
  layers layers_;
  /// Whether the next layer may run in place: no other layer or backward pass
  /// reads the last output.
  bool fresh_ = false;
  /// Whether the last layer is a ReLU.
  bool after_relu_ = false;
};

} // namespace caps
