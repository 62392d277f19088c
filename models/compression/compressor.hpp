#pragma once

#include "messages/base/options.hpp"
#include "messages/base/random_stream.hpp"
#include "messages/base/registry.hpp"
#include "models/compression/compressed_vector.hpp"

#include <memory>

namespace caps {

/// A rough grade of how much of a vector a compressor leaves out. The runtime
/// uses it to warn of combinations that lose accuracy; see
/// runtime/docs/how_to/compression.md.
enum class compression_strength : uint8_t {
  /// Every element is sent with 4 bits or more, or at least the largest 40 %.
  mild,
  /// For example signs, a low-rank approximation, or a subset of the elements.
  strong,
  /// For example top-k with a ratio below 0.1, or random-k below 0.5.
  extreme,
};

/// Interface for stateless, lossy vector compression. The caller tracks the
/// compression error, with `error_feedback` or a public copy (CHOCO-SGD).
/// Thread-safe.
class compressor {
public:
  virtual ~compressor() = default;

  /// Compresses a vector on any device. All randomness comes from `stream`.
  /// @throws error unless `input` is a contiguous 1-D tensor of float or double
  virtual compressed_vector compress(const at::Tensor& input,
                                     random_stream& stream) const = 0;

  /// Whether compression is lossless.
  virtual bool is_exact() const noexcept { return false; }

  /// Whether the number of elements sent is independent of their values. See
  /// `compressor_traits::fixed_size`.
  virtual bool fixed_size() const noexcept { return false; }

  /// Whether the error never exceeds the input in norm, as error feedback
  /// requires.
  virtual bool is_contraction() const noexcept { return true; }

  /// Estimates the fraction of the squared norm of a vector of `numel` elements
  /// that sparsification retains, in (0, 1]; 1 if every element is sent.
  /// CHOCO-SGD derives its default consensus step size from it.
  virtual double retained_fraction(int64_t /*numel*/) const { return 1; }

  /// The fraction of the elements that it selects, before `count_for_ratio`
  /// rounds their number.
  virtual double selected_fraction() const noexcept { return 1; }

  virtual compression_strength strength() const noexcept {
    return compression_strength::mild;
  }
};

using compressor_factory = factory<std::unique_ptr<compressor>>;

/// The factory of a compressor that holds its own options, if it has any, and
/// declares them in `describe`. `make` returns a copy with these options.
template <class Compressor>
class copying_factory final : public compressor_factory {
public:
  void describe([[maybe_unused]] option_visitor& visitor) override {
    if constexpr (requires { configured_.describe(visitor); })
      configured_.describe(visitor);
  }

  std::unique_ptr<compressor> make() const override {
    return std::make_unique<Compressor>(configured_);
  }

private:
  Compressor configured_;
};

/// The built-in compressors: none, top_k, random_k, half, quantize8,
/// quantize4, sign.
registry<compressor_factory> built_in_compressors();

/// The built-in compressors, those of the loaded plugins, and "python".
registry<compressor_factory> all_compressors();

} // namespace caps
