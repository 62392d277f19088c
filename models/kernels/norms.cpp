// Euclidean norms of ranges of a flat vector, as for LARS and gradient
// clipping. On the CPU the summation order is fixed, so the bits do not depend
// on the instruction set.
//
// A single sequential read underuses a core's memory bandwidth (measured: 12
// versus 20 GB/s), so the four quarters of a range are read concurrently and
// summed separately.

#include "models/kernels/norms.hpp"

#include <ATen/ops/_foreach_norm.h>
#include <ATen/ops/stack.h>

#include <algorithm>

namespace caps {

namespace {

using detail::block_squares;
using detail::lane_sums;

/// Length of a quarter after the unaligned head, rounded up to whole blocks.
int64_t quarter_of(element_range range) {
  auto numel = range.numel - fused::unaligned_head(range);
  auto blocks
    = std::max<int64_t>((numel + fused_block_numel - 1) / fused_block_numel, 1);
  return (blocks + 3) / 4 * fused_block_numel;
}

/// Adds the squares of `N` blocks of n elements each to their sums.
template <size_t N, class T>
void add_squares(const std::array<const T*, N>& blocks, int64_t n,
                 lane_sums* sums) {
  fused::with_best_instructions([=] {
    std::array<block_squares<T>, N> squares{};
    auto rest = n % block_squares<T>::stride;
    auto whole = n - rest;
    for (int64_t i = 0; i < whole; i += block_squares<T>::stride)
      for (size_t k = 0; k < N; ++k)
        squares[k].add(blocks[k] + i);
    for (size_t k = 0; k < N; ++k) {
      squares[k].finish(sums[k]);
      block_squares<T>::add_rest(blocks[k] + whole, rest, sums[k]);
    }
  });
}

double root_of(const std::array<lane_sums, 4>& sums) {
  lane_sums total{};
  for (size_t i = 0; i < total.size(); ++i)
    total[i] = (sums[0][i] + sums[1][i]) + (sums[2][i] + sums[3][i]);
  for (auto half = total.size() / 2; half > 0; half /= 2)
    for (size_t i = 0; i < half; ++i)
      total[i] += total[i + half];
  return std::sqrt(total[0]);
}

template <class T>
double norm_of(const T* start, element_range range) {
  auto head = fused::unaligned_head(range);
  auto quarter = quarter_of(range);
  auto aligned = start + range.offset + head;
  auto n = range.numel - head;
  std::array<lane_sums, 4> sums{};
  block_squares<T>::add_rest(aligned - head, head, sums[0]);
  int64_t i = 0;
  // Interleave the four quarters while each has a whole block left.
  for (; 3 * quarter + i + fused_block_numel <= n; i += fused_block_numel)
    add_squares(std::array{aligned + i, aligned + quarter + i,
                           aligned + 2 * quarter + i,
                           aligned + 3 * quarter + i},
                fused_block_numel, sums.data());
  // The last quarter may be shorter, so finish the blocks one at a time.
  for (; i < quarter; i += fused_block_numel)
    for (int64_t k = 0; k < 4; ++k)
      if (auto left = n - k * quarter - i; left > 0)
        add_squares(std::array{aligned + k * quarter + i},
                    std::min(left, fused_block_numel),
                    &sums[static_cast<size_t>(k)]);
  return root_of(sums);
}

/// Half precision is too coarse for a sum.
at::Tensor widened(const at::Tensor& values) {
  return values.scalar_type() == at::kDouble ? values : values.to(at::kFloat);
}

} // namespace

at::Tensor queued_norm(const at::Tensor& input) {
  return at::_foreach_norm({widened(input)}, 2).front();
}

double norm(const flat_view& input, element_range range) {
  fused::check(range, input, nullptr, nullptr);
  if (auto p = input.elements<float>())
    return norm_of(p, range);
  if (auto p = input.elements<double>())
    return norm_of(p, range);
  return norms(input, {&range, 1}).front();
}

std::vector<double> norms(const flat_view& input,
                          std::span<const element_range> ranges) {
  std::vector<double> result(ranges.size());
  if (input.element_wise() || ranges.empty()) {
    std::ranges::transform(ranges, result.begin(), [&](element_range range) {
      return norm(input, range);
    });
    return result;
  }
  std::vector<at::Tensor> parts;
  for (const auto& range : ranges) {
    fused::check(range, input, nullptr, nullptr);
    parts.push_back(widened(fused::part_of(input, range)));
  }
  auto all = at::stack(at::_foreach_norm(parts, 2)).cpu().to(at::kDouble);
  std::copy_n(all.data_ptr<double>(), result.size(), result.begin());
  return result;
}

running_norm::running_norm(element_range range)
  : first_(range.offset + fused::unaligned_head(range)),
    quarter_(quarter_of(range)) {}

double running_norm::result() const {
  return root_of(sums_);
}

} // namespace caps
