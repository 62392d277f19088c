// Chooses the elements that the top-k and random-k compressors send. Top-k is
// exact but avoids a sort: a sample gives a threshold, one pass collects the
// candidates above it, and only these are ranked. A key is an integer that
// sorts like an element's magnitude. Random-k depends only on a seed, so the
// receiver draws the same indices again, and none are sent.

#include "models/compression/selection.hpp"

#include "messages/base/random_stream.hpp"
#include "models/compression/magnitude_filter.hpp"
#include "models/compression/packed_indices.hpp"
#include "models/kernels/fused_pass.hpp"

#include <ATen/ops/cat.h>
#include <ATen/ops/empty.h>
#include <ATen/ops/tensor.h>

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <memory>
#include <span>
#include <tuple>

namespace caps {

namespace {

void check_count(int64_t count, int64_t numel) {
  if (numel > selection_numel_max)
    throw error(fmt::format("cannot select from {} elements: the maximum is {}",
                            numel, selection_numel_max));
  if (count < 0 || count > numel)
    throw error(
      fmt::format("cannot select {} elements out of {}", count, numel));
}

template <class T>
std::vector<magnitude_key_of<T>> keys_of(std::span<const T> values) {
  std::vector<magnitude_key_of<T>> result(values.size());
  std::ranges::transform(values, result.begin(),
                         [](T value) { return magnitude_key(value); });
  return result;
}

/// Target sample size for estimating the threshold.
constexpr size_t sample_max = 1 << 13;
/// Minimum distance between sampled elements.
constexpr size_t sample_stride_min = 16;

size_t sample_stride(size_t numel) {
  return std::max(sample_stride_min, numel / sample_max);
}

/// The keys of evenly spaced elements.
template <class T>
std::vector<magnitude_key_of<T>> sample_of(std::span<const T> input) {
  std::vector<magnitude_key_of<T>> result;
  auto stride = sample_stride(input.size());
  for (size_t i = 0; i < input.size(); i += stride)
    result.push_back(magnitude_key(input[i]));
  return result;
}

/// Ascending indices of selected elements, and their values.
template <class T>
class picked_elements {
public:
  using key = magnitude_key_of<T>;

  explicit picked_elements(size_t max_count)
    : max_count_(max_count), indices_(std::make_unique_for_overwrite<int32_t[]>(
                               max_count + filter_padding)),
      values_(at::empty({static_cast<int64_t>(max_count + filter_padding)},
                        c10::CppTypeToScalarType<T>::value)) {}

  /// Selects the elements with a magnitude within `keys`. Returns false if they
  /// exceed the capacity.
  bool take(std::span<const T> input, key_range<key> keys) {
    count_ = filter_by_magnitude(nullptr, input.data(), std::ssize(input), keys,
                                 max_count_, indices_.get(),
                                 values_.template data_ptr<T>());
    return count_ <= max_count_;
  }

  size_t size() const { return count_; }
  std::span<const int32_t> indices() const { return {indices_.get(), count_}; }
  std::span<const T> values() const {
    return {values_.template data_ptr<T>(), count_};
  }

  /// The memory of the values, as a tensor.
  const at::Tensor& tensor() const { return values_; }

private:
  size_t max_count_;
  size_t count_ = 0;
  std::unique_ptr<int32_t[]> indices_;
  at::Tensor values_;
};

/// The key at a given rank, and the number of ties ranked after it.
template <class Key>
struct ranked_key {
  Key key;
  size_t equals_after;
};

/// Returns the minimum and maximum key.
template <class Key>
key_range<Key> range_of(const std::vector<Key>& keys) {
  auto first_key = keys.data();
  auto n = std::ssize(keys);
  return fused::with_best_instructions([=] {
    key_range<Key> result{magnitude_key_max<Key>, 0};
    for (int64_t i = 0; i < n; ++i) {
      result.low = std::min(result.low, first_key[i]);
      result.high = std::max(result.high, first_key[i]);
    }
    return result;
  });
}

/// Returns the key at zero-based `rank` in descending order, by radix
/// selection.
template <class Key>
ranked_key<Key> key_of_rank(std::vector<Key> keys, size_t rank) {
  constexpr int buckets_log2 = 11;
  auto [least, most] = range_of(keys);
  for (;;) {
    // Count the keys in up to 2048 buckets of equal width.
    auto shift = std::max(0, static_cast<int>(std::bit_width(most - least))
                               - buckets_log2);
    std::array<uint32_t, 1 << buckets_log2> counts{};
    for (auto key : keys)
      ++counts[(key - least) >> shift];
    // Walk down from the largest keys to the bucket that holds the rank.
    auto bucket = (most - least) >> shift;
    while (rank >= counts[bucket])
      rank -= counts[bucket--];
    least += bucket << shift;
    if (shift == 0)
      return {least, counts[bucket] - rank - 1};
    // That bucket spans several key values, so repeat with only its keys.
    most = least + ((Key{1} << shift) - 1);
    size_t kept = 0;
    for (auto key : keys) {
      keys[kept] = key;
      kept += key >= least && key <= most ? 1 : 0;
    }
    keys.resize(kept);
  }
}

/// A small superset of the top-k elements, and the k-th largest key.
template <class T>
struct candidates {
  picked_elements<T> elements;
  ranked_key<magnitude_key_of<T>> last;
};

template <class T>
candidates<T> candidates_of(std::span<const T> input, size_t count);

/// Returns the `count`-th largest key of `input`.
/// @param ceiling a guess slightly above the result, which only saves time; 0
///   for none
template <class T>
ranked_key<magnitude_key_of<T>>
last_key(std::span<const T> input, magnitude_key_of<T> ceiling, size_t count) {
  // Keys at or above the ceiling are probably all in the top k. Then only the
  // few below it need ranking.
  if (ceiling > 0) {
    picked_elements<T> undecided{input.size()};
    undecided.take(input, {0, ceiling - 1});
    auto sure = input.size() - undecided.size();
    if (sure < count && undecided.size() < input.size() / 2)
      return candidates_of<T>(undecided.values(), count - sure).last;
  }
  return key_of_rank(keys_of(input), count - 1);
}

/// Collects slightly more than the `count` largest elements, usually in one
/// pass.
template <class T>
candidates<T> candidates_of(std::span<const T> input, size_t count) {
  using key = magnitude_key_of<T>;
  constexpr auto top = magnitude_key_max<key>;
  // Estimate the k-th largest key by the key of the same relative rank in a
  // sample.
  auto sample = sample_of(input);
  auto size = static_cast<double>(sample.size());
  auto share = static_cast<double>(count) / static_cast<double>(input.size());
  auto rank = size * share;
  // Three standard deviations of the rank in a random sample.
  auto slack = 3 * std::sqrt(rank + 1);
  auto key_at = [&](double r) {
    // Beyond the sample's end everything is a candidate.
    if (r >= size)
      return key{0};
    return key_of_rank(sample, static_cast<size_t>(std::max(r, 0.0))).key;
  };
  // The true key probably lies between the sample's keys at rank - slack and
  // rank + slack. Collect everything from the lower of them upward.
  auto ceiling = key_at(rank - slack);
  auto reach = rank + slack;
  for (auto max_count = 2 * reach;; max_count = size) {
    picked_elements<T> result{static_cast<size_t>(std::ceil(
      std::min(max_count / size, 1.0) * static_cast<double>(input.size())))};
    if (!result.take(input, {key_at(reach), top}))
      continue; // too many candidates: retry with full capacity
    if (result.size() < count) {
      // The sample was misleading, so lower the threshold.
      reach *= 4;
      continue;
    }
    auto last = last_key(result.values(), ceiling, count);
    return {std::move(result), last};
  }
}

/// Returns the position of the first of the last `surplus` values whose key
/// equals `key`.
template <class T>
size_t tie_cutoff(std::span<const T> values, magnitude_key_of<T> key,
                  size_t surplus) {
  auto place = values.size();
  while (surplus > 0)
    surplus -= magnitude_key(values[--place]) == key ? 1 : 0;
  return place;
}

/// Narrows the candidates down to exactly `count` elements and packs their
/// indices.
template <class T>
selection largest_of(std::span<const T> input, int64_t count) {
  // Small enough that the indices are still in L1 cache when they are packed.
  constexpr size_t batch_size = 4096;
  auto found = candidates_of<T>(input, static_cast<size_t>(count));
  auto indices = found.elements.indices();
  auto values = found.elements.values();
  auto last = found.last.key;
  std::array<int32_t, batch_size + filter_padding> chosen;
  index_packer packed{count, static_cast<int64_t>(input.size())};
  // Compact in place, because this memory is already cached.
  auto result = found.elements.tensor();
  auto to = result.template data_ptr<T>();
  auto choose = [&](size_t first, size_t end, magnitude_key_of<T> least) {
    for (; first < end; first += batch_size) {
      auto n = std::min(batch_size, end - first);
      auto size = filter_by_magnitude(
        &indices[first], &values[first], static_cast<int64_t>(n),
        {least, magnitude_key_max<magnitude_key_of<T>>}, n, chosen.data(), to);
      packed.add(std::span{chosen}.first(size));
      to += size;
    }
  };
  // Ties favor lower indices: elements equal to the k-th key are taken only
  // before the cutoff.
  auto cutoff = tie_cutoff(values, last, found.last.equals_after);
  choose(0, cutoff, last);
  choose(cutoff, values.size(), last + 1);
  return {packed.finish(), result.narrow(0, 0, count)};
}

/// Returns the elements at `places` and these as int32, in host memory and with
/// one wait for the device. Negative places at the end are left out.
std::pair<at::Tensor, at::Tensor> read_elements(const at::Tensor& input,
                                                const at::Tensor& places) {
  auto values = input.index_select(0, places.view(-1).clamp_min(0));
  auto both
    = at::cat({values.view(at::kInt), places.view(-1).to(at::kInt)}).cpu();
  auto indices = both.slice(0, both.numel() - places.numel());
  auto count = indices.ge(0).sum().item<int64_t>();
  return {both.slice(0, 0, -places.numel())
            .view(input.scalar_type())
            .slice(0, 0, count)
            .clone(),
          indices.slice(0, 0, count)};
}

/// Lets the device find the elements that are at least as large as the
/// `count`-th, so that only these reach the host, which breaks the ties.
selection largest_on_device(const at::Tensor& input, int64_t count) {
  // The bits of a magnitude sort like it, also for NaN.
  auto keys = input.abs().view(input.scalar_type() == at::kFloat ? at::kInt
                                                                 : at::kLong);
  auto least = std::get<0>(keys.topk(count, 0, true, /*sorted=*/false)).min();
  // Asking for their number would be another wait, so leave room for some ties.
  auto is_large = keys.ge(least);
  auto room = count + count / 8 + 64;
  auto [values, candidates]
    = read_elements(input, is_large.nonzero_static(room));
  if (candidates.numel() == room)
    std::tie(values, candidates) = read_elements(input, is_large.nonzero());
  if (candidates.numel() == count)
    return {pack_indices({candidates.const_data_ptr<int32_t>(),
                          static_cast<size_t>(count)}),
            values};
  auto result = largest_elements(values, count);
  auto indices = unpack_indices(result.indices, count, candidates.numel());
  for (const auto* place = candidates.data_ptr<int32_t>(); auto& i : indices)
    i = place[i];
  index_packer packed{count, input.numel()};
  packed.add(indices);
  result.indices = packed.finish();
  return result;
}

} // namespace

int64_t count_for_ratio(double share, int64_t numel) {
  auto count = std::llround(share * static_cast<double>(numel));
  return std::clamp<int64_t>(count, std::min<int64_t>(1, numel), numel);
}

selection largest_elements(const at::Tensor& input, int64_t count) {
  flat_view vector{input};
  check_count(count, vector.numel());
  if (count == 0)
    return {pack_indices({}), at::empty({0}, input.scalar_type())};
  if (!input.is_cpu())
    return largest_on_device(input, count);
  auto size = static_cast<size_t>(vector.numel());
  auto choose = [&]<class T>(T) {
    return largest_of<T>({input.data_ptr<T>(), size}, count);
  };
  if (input.scalar_type() == at::kFloat)
    return choose(float{});
  if (input.scalar_type() == at::kDouble)
    return choose(double{});
  throw error(
    fmt::format("selection requires a vector of float or double, got {}",
                c10::toString(input.scalar_type())));
}

std::vector<int32_t> random_elements(uint64_t seed, int64_t count,
                                     int64_t numel) {
  check_count(count, numel);
  constexpr int64_t bits = 64;
  std::vector<uint64_t> marks(static_cast<size_t>((numel + bits - 1) / bits));
  auto mark = [&](int64_t i) {
    auto& word = marks[static_cast<size_t>(i / bits)];
    auto bit = uint64_t{1} << (i % bits);
    auto fresh = (word & bit) == 0;
    word |= bit;
    return fresh;
  };
  // Floyd's algorithm needs exactly `count` draws: if a draw from [0, i] is
  // already taken, it takes i, which no earlier draw could reach.
  random_stream stream{seed};
  for (auto i = numel - count; i < numel; ++i)
    if (!mark(static_cast<int64_t>(stream.below(static_cast<uint64_t>(i + 1)))))
      mark(i);
  // Reading the bitmap yields ascending indices without sorting.
  std::vector<int32_t> result;
  result.reserve(static_cast<size_t>(count));
  for (size_t k = 0; k < marks.size(); ++k)
    for (auto word = marks[k]; word != 0; word &= word - 1)
      result.push_back(static_cast<int32_t>(static_cast<int64_t>(k) * bits
                                            + std::countr_zero(word)));
  return result;
}

at::Tensor random_index_tensor(uint64_t seed, int64_t count, int64_t numel,
                               at::Device device) {
  auto drawn = random_elements(seed, count, numel);
  std::vector<int64_t> positions{drawn.begin(), drawn.end()};
  return at::tensor(positions, at::kLong).to(device);
}

} // namespace caps
