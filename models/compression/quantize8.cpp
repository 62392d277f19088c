// A compressor that quantizes each element to 8 bits, with one scale per block.
// The scale is the block's largest magnitude, and an element x becomes the
// level 128 + round(127 x/scale).

#include "models/compression/quantize8.hpp"

#include "models/compression/magnitude.hpp"
#include "models/compression/stochastic_rounding.hpp"
#include "models/kernels/fused_pass.hpp"
#include "models/kernels/vector_loop.hpp"

#include <ATen/ops/empty.h>

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <iterator>
#include <limits>
#include <span>

namespace caps {

namespace {

/// Level of a block's largest magnitude: just below 127, so that rounding
/// cannot exceed 127.
template <class T>
constexpr T top_level = T{127} * (1 - std::numeric_limits<T>::epsilon());

/// Rounding to the nearest level, with the interface of `stochastic_rounding`.
struct nearest {
  void skip(int64_t) {}

  template <class T>
  void operator()(const T* values, int64_t n, T steps, uint8_t* level) {
    CAPS_INDEPENDENT_ITERATIONS
    for (int64_t i = 0; i < n; ++i)
      level[i] = level_of(values[i] * steps + T(128.5));
  }
};

/// Quantizes a block whose scale is so small that 127/scale can overflow.
template <class T, class Rounding>
void round_tiny(const T* values, int64_t n, T scale, Rounding& round,
                uint8_t* level) {
  // Multiplying by a power of two is exact, so the levels stay the same.
  constexpr auto lift = T(0x1p64);
  std::array<T, 64> lifted;
  for (int64_t first = 0; first < n; first += std::ssize(lifted)) {
    auto count = std::min<int64_t>(std::ssize(lifted), n - first);
    std::transform(values + first, values + first + count, lifted.begin(),
                   [](T y) { return y * lift; });
    round(lifted.data(), count, top_level<T> / (scale * lift), level + first);
  }
}

/// Quantizes all blocks of a vector.
/// @param scale receives the largest magnitude of each block
template <class T, class Rounding>
void round_blocks(const T* values, int64_t n, int64_t block, Rounding round,
                  T* scale, uint8_t* level) {
  constexpr auto largest = std::numeric_limits<T>::max();
  // Do not test the quotient for overflow instead: GCC 14 concludes from an
  // infinite quotient that the scale is zero.
  constexpr auto tiny = T{128} / largest;
  fused::with_best_instructions([=]() mutable {
    for (int64_t first = 0; first < n; first += block, ++scale) {
      auto count = std::min(block, n - first);
      read_ahead(values, first, first + count);
      *scale = magnitude_of(largest_key(values + first, count));
      // A zero or non-finite block gets the level of zero. The caller reports a
      // non-finite block.
      if (*scale == 0 || !(*scale <= largest)) {
        std::fill_n(level + first, count, uint8_t{128});
        round.skip(count);
      } else if (*scale >= tiny)
        round(values + first, count, top_level<T> / *scale, level + first);
      else
        round_tiny(values + first, count, *scale, round, level + first);
    }
  });
}

class quantize8_compressor final : public compressor {
public:
  void describe(option_visitor& visitor) {
    visitor.integer("block", block_, at_least(1),
                    "number of consecutive elements that share one scale");
    visitor.choice(
      "rounding", rounding_, {"nearest", "stochastic"},
      "how a value is rounded to a level. nearest has the smaller error; "
      "stochastic rounds up or down at random and is unbiased");
  }

  compressed_vector compress(const at::Tensor& input,
                             random_stream& stream) const override {
    auto on_host = host_vector(input);
    auto n = on_host.numel();
    auto blocks = n / block_ + (n % block_ == 0 ? 0 : 1);
    compressed_vector result{.kind = compression_kind::quantize8,
                             .numel = n,
                             .values = at::empty({n}, at::kByte),
                             .scales = at::empty({blocks}, on_host.options()),
                             .block = block_};
    if (on_host.scalar_type() == at::kFloat)
      quantize<float>(on_host, stream, result);
    else
      quantize<double>(on_host, stream, result);
    return result;
  }

  bool fixed_size() const noexcept override { return true; }

private:
  template <class T>
  void quantize(const at::Tensor& input, random_stream& stream,
                const compressed_vector& result) const {
    auto in = input.data_ptr<T>();
    auto level = result.values.data_ptr<uint8_t>();
    auto scale = result.scales.data_ptr<T>();
    if (rounding_ == "stochastic")
      round_blocks(in, result.numel, block_, stochastic_rounding{stream}, scale,
                   level);
    else
      round_blocks(in, result.numel, block_, nearest{}, scale, level);
    // A NaN or infinity shows in its block's scale, so only the scales need a
    // check.
    auto blocks = std::span{scale, static_cast<size_t>(result.scales.numel())};
    auto bad = std::ranges::find_if_not(
      blocks, [](T y) { return y <= std::numeric_limits<T>::max(); });
    if (bad == blocks.end())
      return;
    auto first = (bad - blocks.begin()) * block_;
    throw diverged_error(
      fmt::format("cannot quantize: elements {} to {} contain NaN or infinity",
                  first, std::min(first + block_, result.numel) - 1));
  }

  int64_t block_ = 256;
  std::string rounding_ = "nearest";
};

} // namespace

std::unique_ptr<compressor_factory> quantize8() {
  return std::make_unique<copying_factory<quantize8_compressor>>();
}

} // namespace caps
