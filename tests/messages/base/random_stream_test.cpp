#include "tests/support/catch.hpp"

#include "messages/base/random_stream.hpp"

#include <array>
#include <cmath>
#include <numeric>
#include <vector>

using caps::random_stream;

TEST_CASE("streams depend on seed, node and purpose", "[random_stream]") {
  auto first = [](uint64_t seed, int64_t node, const char* purpose) {
    return random_stream{seed, node, purpose}.next();
  };
  auto reference = first(1, 0, "shuffle");
  CHECK(first(1, 0, "shuffle") == reference);
  CHECK(first(2, 0, "shuffle") != reference);
  CHECK(first(1, 1, "shuffle") != reference);
  CHECK(first(1, 0, "dropout") != reference);
}

TEST_CASE("the random sequence is stable across versions", "[random_stream]") {
  // Recordings depend on this sequence, so changing it breaks all existing
  // ones.
  random_stream x{42};
  CHECK(x.next() == 1546998764402558742u);
  CHECK(x.next() == 6990951692964543102u);
}

TEST_CASE("a restored stream continues its sequence", "[random_stream]") {
  random_stream x{3};
  x.next();
  auto saved = x.save();
  auto expected = x.next();
  random_stream y{99};
  y.restore(saved);
  CHECK(y.next() == expected);
}

TEST_CASE("normal and gamma samples have the expected moments",
          "[random_stream]") {
  random_stream x{7};
  constexpr int n = 200'000;
  double sum = 0, squares = 0, gammas = 0, small = 0;
  for (int i = 0; i < n; ++i) {
    auto z = x.normal();
    sum += z;
    squares += z * z;
    gammas += x.gamma(2.5);
    small += x.gamma(0.3);
  }
  CHECK(std::abs(sum / n) < 0.01);
  CHECK(std::abs(squares / n - 1) < 0.02);
  CHECK(std::abs(gammas / n - 2.5) < 0.02);
  CHECK(std::abs(small / n - 0.3) < 0.01);
}

TEST_CASE("below is unbiased and shuffle permutes", "[random_stream]") {
  random_stream x{11};
  std::array<int, 3> count{};
  for (int i = 0; i < 30'000; ++i)
    ++count[x.below(3)];
  for (auto c : count)
    CHECK(std::abs(c - 10'000) < 400);
  std::vector<int> xs(100);
  std::iota(xs.begin(), xs.end(), 0);
  auto ys = xs;
  x.shuffle(std::span{ys});
  CHECK(ys != xs);
  std::sort(ys.begin(), ys.end());
  CHECK(ys == xs);
}
