// Builds compressed vectors that hold only some ranges of the elements. These
// are the changed ranges for the `caps` compressor, and the nonzero ones for
// the partial sums of a ring all-reduce.

#include "models/compression/parts.hpp"

#include "models/compression/packed_ranges.hpp"

#include <ATen/ops/empty.h>

#include <algorithm>
#include <cmath>
#include <cstddef>

namespace caps {

namespace {

/// Shorter runs of zeros save too little to pay for another range.
constexpr int64_t zero_run_min = 8;

template <class T>
std::vector<element_range> nonzero_ranges(const at::Tensor& input) {
  std::vector<element_range> result;
  const auto* values = input.data_ptr<T>();
  int64_t end = 0;
  for (int64_t i = 0, numel = input.numel(); i < numel; ++i) {
    // Keep -0, because an omitted element is decoded as +0.
    if (values[i] == 0 && !std::signbit(values[i]))
      continue;
    if (result.empty() || i - end >= zero_run_min)
      result.push_back({i, 0});
    end = i + 1;
    result.back().numel = end - result.back().offset;
  }
  return result;
}

} // namespace

compressed_vector pack_parts(const at::Tensor& input,
                             const std::vector<element_range>& ranges,
                             const value_format& format) {
  int64_t numel = 0;
  for (const auto& range : ranges)
    numel += range.numel;
  auto on_host = host_vector(input);
  auto values = at::empty({numel}, on_host.options());
  auto size = on_host.itemsize();
  auto from = static_cast<const std::byte*>(on_host.data_ptr());
  auto to = static_cast<std::byte*>(values.data_ptr());
  for (const auto& range : ranges)
    to = std::copy_n(from + range.offset * size, range.numel * size, to);
  return {.kind = compression_kind::parts,
          .numel = on_host.numel(),
          .values = format.encode(values),
          .indices = pack_ranges(ranges)};
}

compressed_vector omit_zero_runs(const at::Tensor& input) {
  auto on_host = host_vector(input);
  auto ranges = on_host.scalar_type() == at::kFloat
                  ? nonzero_ranges<float>(on_host)
                  : nonzero_ranges<double>(on_host);
  return pack_parts(on_host, ranges, /*format=*/{});
}

} // namespace caps
