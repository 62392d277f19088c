#include "tests/support/catch.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/random_stream.hpp"
#include "models/compression/packed_indices.hpp"
#include "models/compression/selection.hpp"

#include <ATen/ops/empty.h>
#include <ATen/ops/equal.h>
#include <ATen/ops/full.h>
#include <ATen/ops/tensor.h>
#include <ATen/ops/zeros.h>

#include <algorithm>
#include <cmath>
#include <functional>
#include <numeric>
#include <span>

namespace selection_test {

namespace {

using indices = std::vector<int32_t>;

/// Reference implementation of top-k by sorting.
indices largest_by_sorting(const at::Tensor& x, int64_t count) {
  auto wide = x.to(at::kDouble);
  auto p = wide.data_ptr<double>();
  auto key
    = [=](int32_t i) { return std::isnan(p[i]) ? INFINITY : std::abs(p[i]); };
  indices result(static_cast<size_t>(x.numel()));
  std::iota(result.begin(), result.end(), 0);
  std::stable_sort(result.begin(), result.end(),
                   [=](int32_t i, int32_t j) { return key(i) > key(j); });
  result.resize(static_cast<size_t>(count));
  std::sort(result.begin(), result.end());
  return result;
}

/// Returns the indices selected by `largest_elements` and checks their values.
indices largest(const at::Tensor& x, int64_t count) {
  auto found = caps::largest_elements(x, count);
  auto result = caps::unpack_indices(found.indices, count, x.numel());
  auto at = at::tensor(result, at::kLong);
  CHECK(
    at::equal(found.values.nan_to_num(7), x.index_select(0, at).nan_to_num(7)));
  return result;
}

/// `n` elements `f(i)`.
at::Tensor vector_of(int64_t n, at::ScalarType type,
                     const std::function<double(int64_t)>& f) {
  auto result = at::empty({n}, at::kDouble);
  for (int64_t i = 0; i < n; ++i)
    result.data_ptr<double>()[i] = f(i);
  return result.to(type);
}

} // namespace

TEST_CASE("top-k selection matches sorting", "[selection]") {
  auto type = GENERATE(at::kFloat, at::kDouble);
  caps::random_stream stream{7};
  // Irregular lengths below and above the sample size.
  for (int64_t n : {1, 15, 16, 17, 1000, 20'011, 100'003}) {
    auto even = vector_of(n, type, [&](int64_t) { return stream.normal(); });
    // Few different values: ties everywhere.
    auto coarse = vector_of(n, type, [&](int64_t) {
      return static_cast<double>(stream.below(7)) - 3;
    });
    // The large values are clustered, so a strided sample misses most of them.
    auto clustered = vector_of(n, type, [&](int64_t i) {
      return i % 1000 < 10 ? 100 + stream.uniform() : 0;
    });
    for (const auto& x : {even, coarse, clustered})
      for (auto share : {0.0, 0.001, 0.01, 0.3, 0.97, 1.0}) {
        auto count = static_cast<int64_t>(share * static_cast<double>(n));
        INFO(n << " elements, share " << share);
        CHECK(largest(x, count) == largest_by_sorting(x, count));
      }
  }
}

TEST_CASE("top-k is exact even with an unrepresentative sample",
          "[selection]") {
  // The sampled elements are all larger, or all smaller, than the rest.
  auto n = int64_t{1} << 18;
  for (auto sampled : {0.0, 5.0}) {
    auto x = vector_of(n, at::kFloat, [=](int64_t i) {
      return i % 16 == 0 ? sampled : 1 + static_cast<double>(i % 100) / 100;
    });
    for (int64_t count : {1, 1000, 100'000})
      CHECK(largest(x, count) == largest_by_sorting(x, count));
  }
}

TEST_CASE("top-k breaks ties by lowest index", "[selection]") {
  auto x = at::full({50'000}, -2.5, at::kFloat);
  indices first(100);
  std::iota(first.begin(), first.end(), 0);
  CHECK(largest(x, 100) == first);
  x[40'000] = 3;
  first.back() = 40'000;
  CHECK(largest(x, 100) == first);
}

TEST_CASE("NaN is larger than infinity", "[selection]") {
  auto x = vector_of(6, at::kFloat, [](int64_t i) {
    return std::vector<double>{1, -INFINITY, 0, NAN, 1e30, -0.0}.at(
      static_cast<size_t>(i));
  });
  CHECK(largest(x, 1) == indices{3});
  CHECK(largest(x, 2) == indices{1, 3});
  CHECK(largest(x, 5) == indices{0, 1, 2, 3, 4});
}

TEST_CASE("selection rejects invalid arguments", "[selection]") {
  CHECK_THROWS_WITH(caps::largest_elements(at::zeros({4}), 5),
                    contains("5 elements out of 4"));
  CHECK_THROWS_AS(caps::largest_elements(at::zeros({4}), -1), caps::error);
  CHECK_THROWS_WITH(caps::largest_elements(at::zeros({4}, at::kLong), 1),
                    contains("got Long"));
  CHECK_THROWS_AS(caps::largest_elements(at::zeros({2, 2}), 1), caps::error);
  CHECK_THROWS_AS(caps::random_elements(1, 5, 4), caps::error);
  CHECK_THROWS_AS(caps::random_elements(1, 1, int64_t{1} << 31), caps::error);
}

TEST_CASE("random elements are a function of the seed", "[selection]") {
  // The result must never change: sender and receiver may be different builds.
  CHECK(caps::random_elements(42, 5, 100) == caps::random_elements(42, 5, 100));
  CHECK(caps::random_elements(42, 5, 100) != caps::random_elements(43, 5, 100));
  CHECK(caps::random_elements(42, 5, 100) == indices{5, 19, 54, 76, 84});
  for (int64_t n : {1, 63, 64, 65, 1000}) {
    auto all = caps::random_elements(1, n, n);
    REQUIRE(static_cast<int64_t>(all.size()) == n);
    CHECK(all.back() == n - 1);
    CHECK(caps::random_elements(1, 0, n).empty());
  }
}

TEST_CASE("every subset is equally likely", "[selection]") {
  // All 10 pairs of 5 elements.
  constexpr uint64_t draws = 20'000;
  std::vector<int> seen(25);
  for (uint64_t seed = 0; seed < draws; ++seed) {
    auto pair = caps::random_elements(seed, 2, 5);
    REQUIRE(pair.size() == 2);
    REQUIRE(pair[0] < pair[1]);
    ++seen[static_cast<size_t>(pair[0] * 5 + pair[1])];
  }
  for (size_t i = 0; i < 5; ++i)
    for (size_t j = i + 1; j < 5; ++j)
      // Five standard deviations.
      CHECK(std::abs(seen[i * 5 + j] - 2000) < 5 * 43);
}

TEST_CASE("indices round-trip through packing", "[selection]") {
  // Gaps at each varint length boundary, up to the maximum index.
  indices all{0,       1,         128,       129,     257,     16'641,   33'026,
              300'000, 2'397'152, 4'494'304, 8 << 20, 1 << 29, INT32_MAX};
  auto packed = caps::pack_indices(all);
  auto count = static_cast<int64_t>(all.size());
  CHECK(caps::unpack_indices(packed, count, int64_t{INT32_MAX} + 1) == all);
  CHECK_THROWS_WITH(caps::unpack_indices(packed, count, INT32_MAX),
                    contains("is 2147483647, out of range"));
  CHECK(caps::pack_indices({}).numel() == 0);
  CHECK(caps::unpack_indices(at::empty({0}, at::kByte), 0, 0).empty());
  // At 1% density, each index takes one byte.
  indices sparse;
  for (int32_t i = 0; i < 100'000; i += 100)
    sparse.push_back(i);
  CHECK(caps::pack_indices(sparse).numel() == 1000);
}

TEST_CASE("incremental packing matches packing all indices at once",
          "[selection]") {
  caps::random_stream stream{11};
  // Maximum gap width in bits, covering varints of one to three bytes.
  for (uint64_t bits : {1, 7, 8, 14, 15, 20}) {
    indices all;
    for (int64_t next = 0; all.size() < 500; next = all.back() + 1)
      all.push_back(static_cast<int32_t>(next)
                    + static_cast<int32_t>(
                      stream.below(1 << (stream.below(9) == 0 ? bits : 3))));
    auto numel = int64_t{all.back()} + 1;
    caps::index_packer packer{std::ssize(all), numel};
    for (auto rest = std::span<const int32_t>{all}; !rest.empty();) {
      auto n = std::min<size_t>(stream.below(100), rest.size());
      packer.add(rest.first(n));
      rest = rest.subspan(n);
    }
    auto packed = packer.finish();
    CHECK(caps::unpack_indices(packed, std::ssize(all), numel) == all);
    CHECK(at::equal(packed, caps::pack_indices(all)));
  }
}

TEST_CASE("corrupt indices are rejected", "[selection]") {
  auto bytes = [](std::vector<uint8_t> x) { return at::tensor(x, at::kByte); };
  auto check = [](const at::Tensor& x, int64_t count, int64_t numel) {
    caps::check_packed_indices(x, count, numel);
  };
  CHECK_NOTHROW(check(bytes({3, 0, 0x80, 1}), 3, 200));
  CHECK_THROWS_WITH(check(bytes({3, 0}), 3, 200),
                    contains("at packed index 2 of 3"));
  CHECK_THROWS_WITH(check(bytes({3, 0x80}), 2, 200),
                    contains("at packed index 1"));
  CHECK_THROWS_WITH(check(bytes({3, 0, 7}), 2, 200),
                    contains("1 bytes follow"));
  CHECK_THROWS_WITH(check(bytes({3, 7}), 2, 11),
                    contains("is 11, out of range"));
  CHECK_THROWS_WITH(
    check(bytes({0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x01}), 1, 200),
    contains("overlong varint"));
  CHECK_THROWS_AS(check(bytes({0xff, 0xff, 0xff, 0xff, 0x7f}), 1, 1 << 30),
                  caps::error);
}

} // namespace selection_test
