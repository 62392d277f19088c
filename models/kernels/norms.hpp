// Euclidean norms with a fixed summation order, so that their bits do not
// depend on the CPU's instruction set.

#pragma once

#include "models/kernels/fused_pass.hpp"

#include <array>
#include <cstring>
#include <span>
#include <vector>

namespace caps {

/// Returns the Euclidean norm of `input` over `range`. The summation order
/// depends only on the range; sums use the element type within blocks and
/// double across blocks. Propagates NaN, and is infinite if the squares
/// overflow.
double norm(const flat_view& input, element_range range);

/// Returns the norms of several ranges, with at most one device
/// synchronization.
std::vector<double> norms(const flat_view& input,
                          std::span<const element_range> ranges);

/// Like `norm`, for a whole vector on a device, but leaves the result there.
at::Tensor queued_norm(const at::Tensor& input);

namespace detail {

/// Sums of squares per SIMD lane.
using lane_sums = std::array<double, 16>;

/// Accumulates the squares of one block in four 32-byte vectors, in the same
/// order on any CPU. With wider ones, GCC would keep the sums in memory on a
/// CPU without AVX-512, which is several times slower.
template <class T>
class block_squares {
public:
  using vector [[gnu::vector_size(32)]] = T;
  static constexpr size_t lanes = sizeof(vector) / sizeof(T);

  /// The number of `lane_sums` in use.
  static constexpr int64_t width = 2 * lanes;

  /// Elements consumed by one `add`.
  static constexpr int64_t stride = 2 * width;

  void add(const T* x) {
#pragma GCC unroll 4
    for (size_t i = 0; i < 4; ++i) {
      vector values;
      std::memcpy(&values, x + i * lanes, sizeof values);
      parts_[i] += values * values;
    }
  }

  /// Adds everything to `sums`.
  void finish(lane_sums& sums) const {
    for (size_t i = 0; i < 2; ++i) {
      auto pair = parts_[i] + parts_[i + 2];
      for (size_t lane = 0; lane < lanes; ++lane)
        sums[i * lanes + lane] += static_cast<double>(pair[lane]);
    }
  }

  /// Adds the squares of `n` further elements to `sums`.
  static void add_rest(const T* x, int64_t n, lane_sums& sums) {
    for (int64_t i = 0; i < n; ++i)
      sums[static_cast<size_t>(i % width)] += static_cast<double>(x[i] * x[i]);
  }

private:
  vector parts_[4]{};
};

} // namespace detail

/// Computes the norm of a range while it is written, which saves an optimizer
/// such as LARS an extra pass. The result is bit-identical to `norm` if the
/// blocks are those of `for_each_block`, in order.
class running_norm {
public:
  explicit running_norm(element_range range);

  /// Runs `fused_pass` over `block` and accumulates the first output.
  /// @pre the outputs are `element_wise`
  template <size_t Outs, size_t Ins, class Rule>
  void fused_pass(element_range block, const std::array<flat_view, Outs>& outs,
                  const std::array<flat_view, Ins>& ins, const Rule& rule) {
    fused::check(block, outs[0], outs.data(), outs.data() + Outs);
    fused::check(block, outs[0], ins.data(), ins.data() + Ins);
    if (outs[0].template elements<float>() != nullptr)
      run<float>(block, outs, ins, rule);
    else
      run<double>(block, outs, ins, rule);
    for (const auto& view : outs)
      fused::mark_written(view);
  }

  double result() const;

private:
  template <class T, size_t Outs, size_t Ins, class Rule>
  void run(element_range block, const std::array<flat_view, Outs>& outs,
           const std::array<flat_view, Ins>& ins, const Rule& rule) {
    // Follow the summation order of `norm`: one set of sums per quarter of the
    // range, and within a block the unaligned head, the full strides, then the
    // rest.
    auto head = fused::unaligned_head(block);
    auto quarter = (block.offset + head - first_) / quarter_;
    auto& sums = sums_[static_cast<size_t>(quarter)];
    auto body = fused::element_rule<T>(block, outs, ins, rule);
    const T* written = outs[0].template elements<T>() + block.offset;
    fused::with_best_instructions([=, &sums, n = block.numel] {
      using squares_of = detail::block_squares<T>;
      constexpr auto stride = squares_of::stride;
      squares_of squares;
      for (int64_t i = 0; i < head; ++i)
        body(i);
      squares_of::add_rest(written, head, sums);
      auto rest = (n - head) % stride;
      auto whole = n - rest;
      for (int64_t i = head; i < whole; i += stride) {
        CAPS_INDEPENDENT_ITERATIONS
        for (int64_t k = 0; k < stride; ++k)
          body(i + k);
        squares.add(written + i);
      }
      squares.finish(sums);
      for (int64_t i = whole; i < n; ++i)
        body(i);
      squares_of::add_rest(written + whole, rest, sums);
    });
  }

  /// The first aligned offset.
  int64_t first_;
  int64_t quarter_;
  std::array<detail::lane_sums, 4> sums_{};
};

} // namespace caps
