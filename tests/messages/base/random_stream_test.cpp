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
  random_stream stream{42};
  CHECK(stream.next() == 1546998764402558742u);
  CHECK(stream.next() == 6990951692964543102u);
}

TEST_CASE("a restored stream continues its sequence", "[random_stream]") {
  random_stream stream{3};
  stream.next();
  auto saved = stream.save();
  auto expected = stream.next();
  random_stream restored{99};
  restored.restore(saved);
  CHECK(restored.next() == expected);
}

TEST_CASE("normal and gamma samples have the expected moments",
          "[random_stream]") {
  random_stream stream{7};
  constexpr int n = 200'000;
  double sum = 0, squares = 0, gammas = 0, small = 0;
  for (int i = 0; i < n; ++i) {
    auto z = stream.normal();
    sum += z;
    squares += z * z;
    gammas += stream.gamma(2.5);
    small += stream.gamma(0.3);
  }
  CHECK(std::abs(sum / n) < 0.01);
  CHECK(std::abs(squares / n - 1) < 0.02);
  CHECK(std::abs(gammas / n - 2.5) < 0.02);
  CHECK(std::abs(small / n - 0.3) < 0.01);
}

TEST_CASE("below is unbiased and shuffle permutes", "[random_stream]") {
  random_stream stream{11};
  std::array<int, 3> count{};
  for (int i = 0; i < 30'000; ++i)
    ++count[stream.below(3)];
  for (auto c : count)
    CHECK(std::abs(c - 10'000) < 400);
  std::vector<int> ordered(100);
  std::iota(ordered.begin(), ordered.end(), 0);
  auto shuffled = ordered;
  stream.shuffle(std::span{shuffled});
  CHECK(shuffled != ordered);
  std::sort(shuffled.begin(), shuffled.end());
  CHECK(shuffled == ordered);
}
