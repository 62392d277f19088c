// Compressors that send four bits or one bit per element. Each block of
// elements has one scale. `quantize4` rounds to 15 levels, of which 8 stands
// for zero. `signs` keeps the signs and the mean magnitude.

#include "models/compression/low_bit.hpp"

#include "messages/base/errors.hpp"
#include "models/compression/magnitude.hpp"
#include "models/kernels/fused_pass.hpp"

#include <ATen/ops/empty.h>

#include <fmt/format.h>

#include <cmath>
#include <numbers>
#include <string_view>

namespace caps {

namespace {

/// The scale and levels of `quantize4`.
struct int4_levels {
  static constexpr int bits = 4;
  static constexpr auto kind = compression_kind::quantize4;
  static constexpr double retained_fraction = 1;

  template <class T>
  static T scale_of(const T* values, int64_t n) {
    return largest_magnitude(values, n);
  }

  /// Rounds half up; truncation works because levels are positive.
  template <class T>
  static int level(T value, T scale) {
    return scale == 0 ? 8 : static_cast<int>(value / scale * T{7} + T{8.5});
  }
};

/// The scale and levels of `signs`.
struct sign_levels {
  static constexpr int bits = 1;
  static constexpr auto kind = compression_kind::sign;
  /// The fraction of the squared norm that is kept, for Gaussian elements.
  static constexpr double retained_fraction = 2 / std::numbers::pi;

  template <class T>
  static T scale_of(const T* values, int64_t n) {
    double sum = 0;
    for (int64_t i = 0; i < n; ++i)
      sum += std::abs(static_cast<double>(values[i]));
    return static_cast<T>(sum / static_cast<double>(n));
  }

  template <class T>
  static int level(T value, T) {
    return value < 0 ? 0 : 1;
  }
};

/// Quantizes block by block as `Levels` defines, and packs the levels into
/// bytes.
template <class Levels>
class low_bit_compressor final : public compressor {
public:
  explicit low_bit_compressor(int64_t block) : block_(block) {}

  compressed_vector compress(const at::Tensor& input,
                             random_stream&) const override {
    auto on_host = host_vector(input);
    auto n = on_host.numel();
    auto blocks = (n + block_ - 1) / block_;
    compressed_vector result{.kind = Levels::kind,
                             .numel = n,
                             .values = at::empty({bytes_of(n)}, at::kByte),
                             .scales = at::empty({blocks}, on_host.options()),
                             .block = block_};
    if (on_host.scalar_type() == at::kFloat)
      pack<float>(on_host, result);
    else
      pack<double>(on_host, result);
    return result;
  }

  double retained_fraction(int64_t) const override {
    return Levels::retained_fraction;
  }

  bool fixed_size() const noexcept override { return true; }

  compression_strength strength() const noexcept override {
    return Levels::bits == 1 ? compression_strength::strong
                             : compression_strength::mild;
  }

private:
  static constexpr int64_t in_byte = 8 / Levels::bits;

  static int64_t bytes_of(int64_t elements) {
    return (elements + in_byte - 1) / in_byte;
  }

  template <class T>
  void pack(const at::Tensor& input, const compressed_vector& result) const {
    auto in = input.data_ptr<T>();
    auto out = result.values.data_ptr<uint8_t>();
    auto scale = result.scales.data_ptr<T>();
    for (int64_t first = 0; first < result.numel; first += block_, ++scale) {
      auto n = std::min(block_, result.numel - first);
      *scale = Levels::scale_of(in + first, n);
      if (!std::isfinite(*scale))
        throw diverged_error(fmt::format(
          "cannot quantize: elements {} to {} contain NaN or infinity", first,
          first + n - 1));
      pack_block(in + first, n, *scale, out + first / in_byte);
    }
  }

  template <class T>
  static void pack_block(const T* in, int64_t n, T scale, uint8_t* out) {
    // Pack full bytes in a loop that vectorizes, then the partial last byte.
    auto whole = n / in_byte;
    fused::loop(whole, [=](int64_t k) {
      int byte = 0;
      for (int64_t i = 0; i < in_byte; ++i)
        byte |= Levels::level(in[k * in_byte + i], scale) << (i * Levels::bits);
      out[k] = static_cast<uint8_t>(byte);
    });
    int last = 0;
    for (auto i = whole * in_byte; i < n; ++i)
      last |= Levels::level(in[i], scale) << (i % in_byte * Levels::bits);
    if (whole * in_byte < n)
      out[whole] = static_cast<uint8_t>(last);
  }

  int64_t block_;
};

template <class Levels>
class low_bit_factory final : public compressor_factory {
public:
  explicit low_bit_factory(std::string_view name) : name_(name) {}

  void describe(option_visitor& visitor) override {
    visitor.integer(
      "block", block_, {.min = low_bit_block_multiple, .max = int64_t{1} << 40},
      "number of consecutive elements that share one scale; a multiple of 8");
  }

  std::unique_ptr<compressor> make() const override {
    if (block_ % low_bit_block_multiple != 0)
      throw input_error(fmt::format("{}: block is {}, but must be a multiple "
                                    "of {}",
                                    name_, block_, low_bit_block_multiple));
    return std::make_unique<low_bit_compressor<Levels>>(block_);
  }

private:
  std::string_view name_;
  int64_t block_ = 256;
};

} // namespace

std::unique_ptr<compressor_factory> quantize4() {
  return std::make_unique<low_bit_factory<int4_levels>>("quantize4");
}

std::unique_ptr<compressor_factory> signs() {
  return std::make_unique<low_bit_factory<sign_levels>>("sign");
}

} // namespace caps
