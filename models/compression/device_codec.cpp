#include "models/compression/device_codec.hpp"

#include "models/kernels/device/kernels.hpp"
#include "models/kernels/vector_loop.hpp"

#include <ATen/TensorOperators.h>
#include <ATen/ops/empty.h>
#include <ATen/ops/empty_like.h>
#include <ATen/ops/tensor.h>

#include <algorithm>
#include <limits>

namespace caps {

namespace {

/// Calls `f(range, first_block, block_count)` once for all full blocks and once
/// for a trailing partial block.
template <class F>
void for_each_matrix(int64_t numel, int64_t block, F f) {
  auto whole = numel / block;
  if (whole > 0)
    f(element_range{0, whole * block}, 0, whole);
  if (numel % block != 0)
    f(element_range{whole * block, numel % block}, whole, 1);
}

at::Tensor rows_of(const at::Tensor& x, element_range range, int64_t rows) {
  return x.narrow(0, range.offset, range.numel).view({rows, -1});
}

/// Returns a slice of `x` with shape [rows, 1].
at::Tensor column_of(const at::Tensor& x, int64_t first, int64_t rows) {
  return x.narrow(0, first, rows).unsqueeze(1);
}

/// Returns top/scale for each block, or `nullopt` if a value is not finite.
template <class T>
std::optional<at::Tensor> steps_of(const at::Tensor& scales, T top) {
  constexpr auto largest = std::numeric_limits<T>::max();
  auto result = at::empty_like(scales);
  auto from = scales.data_ptr<T>();
  auto to = result.template data_ptr<T>();
  for (int64_t b = 0; b < scales.numel(); ++b) {
    to[b] = from[b] == 0 ? 0 : top / from[b];
    if (!(from[b] <= largest && to[b] <= largest))
      return std::nullopt;
  }
  return result;
}

/// Returns each block's quantization step times `weight`.
template <class T>
at::Tensor units_of(const at::Tensor& scales, T weight) {
  auto result = at::empty_like(scales);
  std::transform(scales.data_ptr<T>(), scales.data_ptr<T>() + scales.numel(),
                 result.template data_ptr<T>(),
                 [=](T scale) { return weight * (scale / T{127}); });
  return result;
}

void decode_levels(const compressed_vector& x, bool add, double weight,
                   const at::Tensor& target) {
  auto units = (x.scales.scalar_type() == at::kFloat
                  ? units_of(x.scales, static_cast<float>(weight))
                  : units_of(x.scales, weight))
                 .to(target.device());
  auto levels = x.values.to(target.device());
  for_each_matrix(
    x.numel, x.block, [&](element_range range, int64_t first, int64_t rows) {
      auto values
        = rows_of(levels, range, rows).to(target.scalar_type()).sub_(128);
      values.mul_(column_of(units, first, rows));
      auto out = rows_of(target, range, rows);
      if (add)
        out.add_(values);
      else
        out.copy_(values);
    });
}

void decode_selection(const compressed_vector& x, bool add, double weight,
                      const at::Tensor& target) {
  if (!add)
    target.zero_();
  auto values
    = x.values.to(target.scalar_type()).mul(weight).to(target.device());
  auto places = at::tensor(indices_of(x)).to(at::kLong).to(target.device());
  target.index_copy_(0, places, target.index_select(0, places).add_(values));
}

} // namespace

std::optional<compressed_vector>
quantize8_on_device(const at::Tensor& x, int64_t block, double top,
                    const std::optional<stochastic_rounding::seeds>& seeds) {
  if (seeds && kernel_compiler_for(x.device().type()) == nullptr)
    return std::nullopt;
  auto numel = x.numel();
  auto scales = at::empty({(numel + block - 1) / block}, x.options());
  for_each_matrix(numel, block,
                  [&](element_range range, int64_t first, int64_t rows) {
                    scales.narrow(0, first, rows)
                      .copy_(rows_of(x, range, rows).abs().amax(1));
                  });
  compressed_vector result{.kind = compression_kind::quantize8,
                           .numel = numel,
                           .scales = scales.cpu(),
                           .block = block};
  auto steps = x.scalar_type() == at::kFloat
                 ? steps_of(result.scales, static_cast<float>(top))
                 : steps_of(result.scales, top);
  if (!steps)
    return std::nullopt;
  auto factors = steps->to(x.device());
  auto levels = at::empty({numel}, x.options().dtype(at::kByte));
  if (seeds)
    round_on_device(x, block, factors, *seeds, levels);
  else
    for_each_matrix(
      numel, block, [&](element_range range, int64_t first, int64_t rows) {
        auto place = rows_of(x, range, rows) * column_of(factors, first, rows);
        rows_of(levels, range, rows).copy_(place.add_(128.5));
      });
  result.values = levels.cpu();
  return result;
}

bool decode_on_device(const compressed_vector& x, bool add, double weight,
                      const at::Tensor& target) {
  if (x.kind == compression_kind::quantize8)
    decode_levels(x, add, weight, target);
  else if (x.kind == compression_kind::top_k
           || x.kind == compression_kind::random_k)
    decode_selection(x, add, weight, target);
  else
    return false;
  return true;
}

} // namespace caps
