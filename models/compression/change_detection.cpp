// Finds the regions (layers or blocks) of a vector that have changed, so that
// the `caps` compressor can skip the rest. Values are compared after optional
// rounding: to the precision in which they would be sent, and to a number of
// decimal digits. A region is skipped once the percentage of its unchanged
// elements reaches a threshold. That percentage may be estimated from a sample
// of the elements.

#include "models/compression/change_detection.hpp"

#include "models/compression/compressed_vector.hpp"
#include "models/kernels/nearest_half.hpp"

#include <ATen/ops/empty_like.h>
#include <ATen/ops/from_blob.h>

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <numeric>

namespace caps {

namespace {

using std::nearbyint;

/// Calls `f` with a function that rounds elements or tensors to `precision`.
template <class F>
auto with_wire_rounding(wire_precision precision, F f) {
  if (precision == wire_precision::half)
    return f([](auto x) { return nearest_half(x); });
  if (precision == wire_precision::bfloat16)
    return f([](auto x) { return nearest_bfloat16(x); });
  return f([](auto x) { return x; });
}

/// Calls `f` with an equality predicate on elements or tensors. It converts its
/// first argument to the wire precision and rounds both to `digits`.
template <class F>
auto with_equality(rounding_digits digits, wire_precision precision, F f) {
  auto compare = [&](auto arriving) {
    if (!digits)
      return f([=](auto now, auto before) { return arriving(now) == before; });
    return f(
      [=, c = coefficient{std::pow(10.0, *digits)}](auto now, auto before) {
        return nearbyint(c * arriving(now)) == nearbyint(c * before);
      });
  };
  return with_wire_rounding(precision, compare);
}

template <class T, class Equal>
std::vector<element_range> unequal_ranges(const T* now, const T* before,
                                          int64_t numel, Equal equal) {
  std::vector<element_range> result;
  for (int64_t i = 0; i < numel; ++i) {
    auto first = i;
    while (i < numel && !equal(now[i], before[i]))
      ++i;
    if (i > first)
      result.push_back({first, i - first});
  }
  return result;
}

double percent(int64_t part, int64_t whole) {
  return whole == 0
           ? 0
           : 100 * static_cast<double>(part) / static_cast<double>(whole);
}

/// Percent of the elements of each region that `rule` counts.
template <size_t Outs, size_t Ins, class Rule>
std::vector<double> percents(std::span<const element_range> regions,
                             const std::array<flat_view, Outs>& outs,
                             const std::array<flat_view, Ins>& ins,
                             const Rule& rule) {
  std::vector<double> result(regions.size());
  counting_pass(regions, outs, ins, rule, [&](size_t k, int64_t count) {
    result[k] = percent(count, regions[k].numel);
  });
  return result;
}

template <class T, class Equal>
int64_t count_equal_at(const T* now, const T* before,
                       const std::vector<int64_t>& indices, Equal equal) {
  return std::count_if(indices.begin(), indices.end(),
                       [=](int64_t i) { return equal(now[i], before[i]); });
}

/// Counts the `indices` at which two vectors are equal, by a loop on the CPU
/// and by tensor operations on other devices.
template <class Equal>
int64_t count_equal_at(const flat_view& now, const flat_view& before,
                       const std::vector<int64_t>& indices, Equal equal) {
  if (auto data = now.elements<float>())
    return count_equal_at(data, before.elements<float>(), indices, equal);
  if (auto data = now.elements<double>())
    return count_equal_at(data, before.elements<double>(), indices, equal);
  auto chosen = at::from_blob(const_cast<int64_t*>(indices.data()),
                              {std::ssize(indices)}, at::kLong)
                  .to(now.tensor().device());
  return equal(whole_tensor{now.tensor().index_select(0, chosen)},
               whole_tensor{before.tensor().index_select(0, chosen)})
    .value.sum()
    .template item<int64_t>();
}

/// How many elements of a region make up its sample.
size_t sample_size(const element_range& region, double share) {
  return static_cast<size_t>(static_cast<double>(region.numel) * share);
}

std::vector<int64_t> all_indices(const element_range& region) {
  std::vector<int64_t> result(static_cast<size_t>(region.numel));
  std::iota(result.begin(), result.end(), region.offset);
  return result;
}

} // namespace

std::vector<element_range> change_regions(const parameter_layout& layout,
                                          int64_t block_numel) {
  std::vector<element_range> result;
  for (const auto& entry : layout.entries()) {
    auto step = block_numel > 0 ? block_numel : entry.numel;
    for (int64_t i = 0; i < entry.numel; i += step)
      result.push_back({entry.offset + i, std::min(step, entry.numel - i)});
  }
  return result;
}

at::Tensor at_precision(const at::Tensor& input, wire_precision precision) {
  auto result = at::empty_like(input);
  with_wire_rounding(
    precision, [&](auto rule) { fused_pass(into(result), from(input), rule); });
  return result;
}

std::vector<element_range> changed_ranges(const at::Tensor& now,
                                          const at::Tensor& before,
                                          rounding_digits digits,
                                          wire_precision precision) {
  auto now_on_host = host_vector(now);
  auto before_on_host = host_vector(before);
  flat_view newer{now_on_host};
  flat_view older{before_on_host};
  fused::check({0, newer.numel()}, newer, &older, &older + 1);
  return with_equality(digits, precision, [&](auto equal) {
    if (auto p = newer.elements<float>())
      return unequal_ranges(p, older.elements<float>(), newer.numel(), equal);
    return unequal_ranges(newer.elements<double>(), older.elements<double>(),
                          newer.numel(), equal);
  });
}

std::vector<double> unchanged_percent(const at::Tensor& now,
                                      const at::Tensor& before,
                                      std::span<const element_range> regions,
                                      rounding_digits digits,
                                      wire_precision precision) {
  return with_equality(digits, precision, [&](auto equal) {
    return percents(regions, into(), from(now, before), equal);
  });
}

std::vector<double> add_unsent(const at::Tensor& unsent,
                               const at::Tensor& gradient,
                               const at::Tensor& weights, double learning_rate,
                               std::span<const element_range> regions,
                               rounding_digits digits) {
  // Add the gradient to the residual `unsent`, and count the weights that an
  // SGD step along that sum would leave unchanged.
  auto add_and_count = [&, c = coefficient{-learning_rate}](auto equal) {
    return percents(regions, into(unsent), from(unsent, gradient, weights),
                    [=](auto kept, auto fresh, auto w) {
                      auto r = kept + fresh;
                      return std::tuple{r, equal(w + c * r, w)};
                    });
  };
  return with_equality(digits, wire_precision::exact, add_and_count);
}

std::vector<double> unchanged_percent(const at::Tensor& now,
                                      const at::Tensor& before,
                                      const element_samples& samples,
                                      rounding_digits digits,
                                      wire_precision precision) {
  flat_view newer{now};
  flat_view older{before};
  fused::check({0, newer.numel()}, newer, &older, &older + 1);
  std::vector<double> result;
  result.reserve(samples.size());
  with_equality(digits, precision, [&](auto equal) {
    for (const auto& indices : samples)
      result.push_back(percent(count_equal_at(newer, older, indices, equal),
                               std::ssize(indices)));
  });
  return result;
}

element_samples random_samples(std::span<const element_range> regions,
                               double share, random_stream& stream) {
  element_samples result;
  for (const auto& region : regions) {
    auto indices = all_indices(region);
    auto size = sample_size(region, share);
    // The first steps of a Fisher-Yates shuffle.
    for (size_t i = 0; i < size; ++i)
      std::swap(indices[i], indices[i + stream.below(indices.size() - i)]);
    indices.resize(size);
    std::sort(indices.begin(), indices.end());
    result.push_back(std::move(indices));
  }
  return result;
}

void count_changes(const at::Tensor& now, const at::Tensor& before,
                   rounding_digits digits, const at::Tensor& counts,
                   wire_precision precision) {
  flat_view newer{now};
  flat_view older{before};
  auto n = newer.numel();
  fused::check({0, n}, newer, &older, &older + 1);
  flat_view totals{counts};
  if (totals.numel() != n || counts.scalar_type() != at::kInt
      || counts.device() != now.device())
    throw error(fmt::format("the change counts have {} elements of {} on {}, "
                            "expected {} of Int on {}",
                            totals.numel(), c10::toString(counts.scalar_type()),
                            counts.device().str(), n, now.device().str()));
  fused::mark_written(totals);
  with_equality(digits, precision, [&](auto equal) {
    auto total = totals.elements<int32_t>();
    auto count_elements = [&](auto* p, auto* q) {
      fused::loop(n, [=](int64_t i) { total[i] += equal(p[i], q[i]) ? 0 : 1; });
    };
    if (auto p = newer.elements<float>())
      count_elements(p, older.elements<float>());
    else if (auto q = newer.elements<double>())
      count_elements(q, older.elements<double>());
    else
      counts.add_(
        equal(whole_tensor{now}, whole_tensor{before}).value.logical_not());
  });
}

element_samples most_changed_samples(const at::Tensor& counts,
                                     std::span<const element_range> regions,
                                     double share) {
  auto on_host = counts.cpu();
  auto count = flat_view{on_host}.elements<int32_t>();
  if (count == nullptr)
    throw error("the change counts must be a vector of Int");
  element_samples result;
  for (const auto& region : regions) {
    fused::check(region, on_host, nullptr, nullptr);
    auto indices = all_indices(region);
    auto size = sample_size(region, share);
    // Break ties by index, so that the sample does not depend on the
    // implementation of `nth_element`.
    auto changed_more_often = [=](int64_t i, int64_t j) {
      return count[i] != count[j] ? count[i] > count[j] : i < j;
    };
    auto middle = indices.begin() + static_cast<std::ptrdiff_t>(size);
    std::nth_element(indices.begin(), middle, indices.end(),
                     changed_more_often);
    indices.resize(size);
    std::sort(indices.begin(), indices.end());
    result.push_back(std::move(indices));
  }
  return result;
}

std::vector<bool> regions_to_send(std::span<const double> unchanged,
                                  double threshold) {
  std::vector<bool> result(unchanged.size());
  for (size_t k = 0; k < unchanged.size(); ++k)
    result[k] = !(unchanged[k] >= threshold);
  return result;
}

std::vector<element_range> chosen_ranges(std::span<const element_range> regions,
                                         const std::vector<bool>& chosen) {
  if (regions.size() != chosen.size())
    throw error(fmt::format("the mask has {} entries for {} regions",
                            chosen.size(), regions.size()));
  std::vector<element_range> result;
  for (size_t k = 0; k < regions.size(); ++k) {
    if (!chosen[k])
      continue;
    const auto& next = regions[k];
    if (!result.empty()
        && result.back().offset + result.back().numel == next.offset)
      result.back().numel += next.numel;
    else
      result.push_back(next);
  }
  return result;
}

} // namespace caps
