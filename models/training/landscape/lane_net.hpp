#pragma once

#include "models/nets/layered_net.hpp"
#include "models/training/landscape/lane_product.hpp"

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

namespace caps {

/// A net as a chain of convolutions and matrix products, each with its ReLU and
/// pooling, that is computed for `lane_count` samples side by side. Small nets
/// take far less time so than layer by layer in LibTorch: nothing is copied or
/// padded between layers, and what lies between two stays in the caches.
/// Results agree with those of the net up to rounding.
class lane_net {
public:
  /// Larger nets compute as fast in LibTorch.
  static constexpr int64_t numel_max = 2'000'000;

  /// What lies between the layers of one forward pass; each thread needs its
  /// own.
  class memory {
  public:
    explicit memory(const lane_net& net);

  private:
    friend class lane_net;

    /// The result of each stage, with zeros around it where the next one pads.
    std::vector<at::Tensor> results_;
    /// Rows of a stage before they are pooled.
    at::Tensor rows_;
    std::vector<const float*> row_begins_;
  };

  /// Null for a net that has other layers, or too many parameters.
  static std::unique_ptr<const lane_net> make(const net& model);

  /// The parameters, of type float, in the order in which they are read here;
  /// sums of such vectors are those of the sums.
  at::Tensor pack(const at::Tensor& weights) const;

  /// Samples [n, sample...], of type float, as they are read here: a vector
  /// for each `lane_count` of them, the last of which is filled up with zeros.
  std::vector<at::Tensor> pack_samples(const at::Tensor& input) const;

  /// Scores of one vector of samples, [classes][lane_count]; lives in `own`.
  std::span<const float> forward(const at::Tensor& packed_weights,
                                 const at::Tensor& samples, memory& own) const;

  int64_t classes() const noexcept { return stages_.back().outputs; }

private:
  /// A convolution, or a matrix product as one of a single pixel.
  struct stage {
    size_t weight = 0;
    std::optional<size_t> bias;
    int64_t inputs = 0;
    /// Of the input, with what it is padded with.
    int64_t height = 1;
    int64_t width = 1;
    int64_t kernel = 1;
    int64_t stride = 1;
    int64_t padding = 0;
    int64_t outputs = 0;
    /// Before pooling.
    int64_t out_height = 1;
    int64_t out_width = 1;
    /// Side of the windows that are pooled, which do not overlap.
    int64_t pool = 1;
    bool relu = false;
    /// Padding of the next stage.
    int64_t border = 0;
    /// Where its parameters begin.
    int64_t weights_at = 0;
    int64_t bias_at = 0;

    int64_t depth() const { return inputs * kernel * kernel; }
    int64_t result_height() const { return out_height / pool + 2 * border; }
    int64_t result_width() const { return out_width / pool + 2 * border; }
    int64_t result_numel() const {
      return outputs * result_height() * result_width() * lane_count;
    }
  };

  lane_net(const layered_net& model, std::vector<stage> stages);

  static std::vector<stage> stages_of(const layered_net& model);
  static void compute(const stage& x, const float* weights, const float* in,
                      float* out, memory& own);

  std::shared_ptr<const parameter_layout> layout_;
  std::vector<stage> stages_;
  int64_t numel_ = 0;
};

} // namespace caps
