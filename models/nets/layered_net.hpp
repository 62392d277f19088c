#pragma once

#include "models/nets/layers.hpp"
#include "models/nets/net.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <variant>
#include <vector>

namespace caps {

// Descriptions of layers in evaluation mode. `weight` and `bias` are indices
// into the parameter layout.

struct conv_step {
  window kernel;
  size_t weight = 0;
  std::optional<size_t> bias;
};

struct linear_step {
  size_t weight = 0;
  size_t bias = 0;
};

struct pool_step {
  window how;
};

struct relu_step {};

struct flatten_step {};

/// A layer of another kind.
struct other_step {};

using layer_step = std::variant<conv_step, linear_step, pool_step, relu_step,
                                flatten_step, other_step>;

/// A sequential model that exposes its layers to alternative inference
/// backends. Its loss is the mean cross entropy.
class layered_net : public net {
public:
  layered_net(std::shared_ptr<const parameter_layout> layout,
              std::vector<int64_t> sample, std::vector<layer_step> steps)
    : net(std::move(layout)), sample_(std::move(sample)),
      steps_(std::move(steps)) {}

  /// Shape of one sample.
  const std::vector<int64_t>& sample() const noexcept { return sample_; }

  /// The layers in order, without dropout, which is inactive in evaluation.
  const std::vector<layer_step>& steps() const noexcept { return steps_; }

private:
  std::vector<int64_t> sample_;
  std::vector<layer_step> steps_;
};

} // namespace caps
