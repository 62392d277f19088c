// The top-k and random-k compressors, which send only a fraction of the
// elements. `retained_fraction` estimates how much of the squared norm
// survives, which scales the consensus step of compressed gossip. `strength` is
// a rough grade, from which the runtime warns of settings that lose accuracy.

#include "models/compression/sparsifiers.hpp"

#include "models/compression/selection.hpp"
#include "models/compression/value_format.hpp"
#include "models/kernels/fused_pass.hpp"

#include <ATen/ops/empty.h>
#include <ATen/ops/tensor.h>

#include <algorithm>

namespace caps {

namespace {

interval<double> ratio_range() {
  return {.min = 0, .max = 1, .min_open = true};
}

/// Returns `factor` times the elements at `indices`, in host memory.
at::Tensor gather(const at::Tensor& input, const std::vector<int32_t>& indices,
                  double factor) {
  if (!input.is_cpu())
    return input.index_select(0, at::tensor(indices).to(input.device()))
      .cpu()
      .mul_(factor);
  auto result = at::empty({std::ssize(indices)}, input.options());
  auto pick = [&]<class T>(const T* from, T* to) {
    for (auto i : indices)
      *to++ = static_cast<T>(factor) * from[i];
  };
  if (input.scalar_type() == at::kFloat)
    pick(input.data_ptr<float>(), result.data_ptr<float>());
  else
    pick(input.data_ptr<double>(), result.data_ptr<double>());
  return result;
}

/// The fraction that is really sent, given that at least one element always is.
double effective_ratio(double ratio, int64_t numel) {
  return std::max(ratio, 1 / static_cast<double>(numel));
}

class top_k_compressor final : public compressor {
public:
  void describe(option_visitor& visitor) {
    visitor.real("ratio", ratio_, ratio_range(),
                 "fraction of elements to send, by largest magnitude");
    format_.describe(visitor);
  }

  compressed_vector compress(const at::Tensor& input,
                             random_stream&) const override {
    check_vector(input);
    auto chosen
      = largest_elements(input, count_for_ratio(ratio_, input.numel()));
    return {.kind = compression_kind::top_k,
            .numel = input.numel(),
            .values = format_.encode(chosen.values),
            .indices = chosen.indices};
  }

  /// For Gaussian elements, the largest 1 % hold 8 % of the squared norm, and
  /// the largest 10 % hold 44 %. Only all of them hold 100 %.
  double retained_fraction(int64_t numel) const override {
    auto ratio = effective_ratio(ratio_, numel);
    return std::min(5 * ratio, (1 + ratio) / 2);
  }

  bool fixed_size() const noexcept override { return true; }

  double selected_fraction() const noexcept override { return ratio_; }

  compression_strength strength() const noexcept override {
    if (ratio_ < 0.1)
      return compression_strength::extreme;
    // The largest 40 % of Gaussian elements hold 87 % of the squared norm.
    return ratio_ < 0.4 ? compression_strength::strong
                        : compression_strength::mild;
  }

private:
  double ratio_ = 0.01;
  value_format format_;
};

class random_k_compressor final : public compressor {
public:
  void describe(option_visitor& visitor) {
    visitor.real("ratio", ratio_, ratio_range(),
                 "fraction of elements to send, chosen at random");
    visitor.boolean(
      "unbiased", unbiased_,
      "divide the sent values by the fraction that is sent, which gives an "
      "unbiased estimate; incompatible with error feedback");
    format_.describe(visitor);
  }

  compressed_vector compress(const at::Tensor& input,
                             random_stream& stream) const override {
    check_vector(input);
    // The receiver derives the same indices from the seed, so they are not
    // sent.
    auto seed = stream.next();
    auto count = count_for_ratio(ratio_, input.numel());
    auto factor = unbiased_ && count > 0 ? static_cast<double>(input.numel())
                                             / static_cast<double>(count)
                                         : 1;
    auto values
      = gather(input, random_elements(seed, count, input.numel()), factor);
    return {.kind = compression_kind::random_k,
            .numel = input.numel(),
            .values = format_.encode(values),
            .seed = seed};
  }

  bool is_contraction() const noexcept override { return !unbiased_; }

  double retained_fraction(int64_t numel) const override {
    return effective_ratio(ratio_, numel);
  }

  bool fixed_size() const noexcept override { return true; }

  double selected_fraction() const noexcept override { return ratio_; }

  compression_strength strength() const noexcept override {
    if (ratio_ < 0.5)
      return compression_strength::extreme;
    return ratio_ < 1 ? compression_strength::strong
                      : compression_strength::mild;
  }

private:
  double ratio_ = 0.01;
  bool unbiased_ = false;
  value_format format_;
};

} // namespace

std::unique_ptr<compressor_factory> top_k() {
  return std::make_unique<copying_factory<top_k_compressor>>();
}

std::unique_ptr<compressor_factory> random_k() {
  return std::make_unique<copying_factory<random_k_compressor>>();
}

} // namespace caps
