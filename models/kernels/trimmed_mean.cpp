// The coordinate-wise trimmed mean, for robust aggregation. For each
// coordinate, it drops the non-finite values and then the `trim` smallest and
// largest, which bounds the influence of Byzantine nodes.
// The median rule uses it too, with the largest `trim`.

#include "models/kernels/trimmed_mean.hpp"

#include "messages/base/errors.hpp"

#include <ATen/ops/empty.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <limits>
#include <vector>

namespace caps {

namespace {

/// Sorts a block of coordinates across the vectors. A sorting network has no
/// data-dependent branches, so all coordinates are sorted with SIMD at once.
template <class T>
class column_sorter {
public:
  static constexpr size_t width = 128;

  explicit column_sorter(size_t vectors) : rows_(vectors) {}

  /// Loads `count` <= `width` elements from each vector. Non-finite values
  /// become infinity, which sorts last.
  void load(std::span<const at::Tensor> vectors, size_t first, size_t count) {
    finite_.fill(0);
    for (size_t row = 0; row < rows_.size(); ++row) {
      const T* from = vectors[row].data_ptr<T>() + first;
      for (size_t k = 0; k < count; ++k) {
        auto is_finite = std::isfinite(from[k]);
        rows_[row][k]
          = is_finite ? from[k] : std::numeric_limits<T>::infinity();
        finite_[k] += is_finite;
      }
    }
  }

  /// Batcher's merge exchange (Knuth, TAOCP 5.2.2, algorithm M).
  void sort() {
    auto top = std::bit_ceil(rows_.size()) / 2;
    for (auto p = top; p > 0; p /= 2) {
      exchange_all(p, 0, p);
      for (auto q = top; q > p; q /= 2)
        exchange_all(p, p, q - p);
    }
  }

  /// Returns the trimmed mean of coordinate `k`, after `sort`.
  /// @param fallback the result if no value of the coordinate is finite
  T trimmed_mean(size_t k, int64_t trim, T fallback) const {
    int64_t count = finite_[k];
    if (count == 0)
      return fallback;
    // Keep at least the middle one or two values, which gives the median.
    auto first = std::min(trim, (count - 1) / 2);
    auto sum = 0.0;
    for (auto row = first; row < count - first; ++row)
      sum += static_cast<double>(rows_[static_cast<size_t>(row)][k]);
    return static_cast<T>(sum / static_cast<double>(count - 2 * first));
  }

private:
  using block = std::array<T, width>;

  /// Orders the rows i and i + `gap` for all i with (i & `mask`) == `bits`.
  void exchange_all(size_t mask, size_t bits, size_t gap) {
    for (size_t i = 0; i + gap < rows_.size(); ++i)
      if ((i & mask) == bits)
        exchange(rows_[i], rows_[i + gap]);
  }

  static void exchange(block& low, block& high) {
    for (size_t k = 0; k < width; ++k) {
      auto a = low[k], b = high[k];
      low[k] = b < a ? b : a;
      high[k] = b < a ? a : b;
    }
  }

  std::vector<block> rows_;
  std::array<int32_t, width> finite_{};
};

template <class T>
void trimmed_mean_on_host(std::span<const at::Tensor> vectors, int64_t trim,
                          const at::Tensor& target) {
  column_sorter<T> sorter{vectors.size()};
  const T* fallback = vectors.front().data_ptr<T>();
  T* out = target.data_ptr<T>();
  auto size = static_cast<size_t>(target.numel());
  for (size_t first = 0; first < size; first += sorter.width) {
    auto count = std::min(sorter.width, size - first);
    sorter.load(vectors, first, count);
    sorter.sort();
    for (size_t k = 0; k < count; ++k)
      out[first + k] = sorter.trimmed_mean(k, trim, fallback[first + k]);
  }
}

} // namespace

void trimmed_mean(std::span<const at::Tensor> vectors, int64_t trim,
                  const at::Tensor& target) {
  std::vector<at::Tensor> inputs;
  for (const auto& vector : vectors) {
    if (vector.sizes() != target.sizes() || vector.dtype() != target.dtype())
      throw error("cannot aggregate vectors of different shapes or dtypes");
    inputs.push_back(vector.cpu().contiguous());
  }
  auto result = at::empty(target.sizes(), target.options().device(at::kCPU));
  if (target.scalar_type() == at::kDouble)
    trimmed_mean_on_host<double>(inputs, trim, result);
  else
    trimmed_mean_on_host<float>(inputs, trim, result);
  target.copy_(result);
}

} // namespace caps
