#include "tests/support/catch.hpp"

#include "messages/base/random_stream.hpp"
#include "runtime/recording/merge/clock_alignment.hpp"

#include <cmath>

namespace clock_alignment_test {

using namespace caps;

namespace {

constexpr int64_t second = 1'000'000'000;

/// A clock with an offset and drift.
struct skewed_clock {
  int64_t ahead = 0;
  double gain = 0;

  int64_t at(int64_t time) const {
    return time + ahead + std::llround(gain * static_cast<double>(time));
  }
};

/// Adds messages in both directions, with latencies of 1 to 11 times
/// `shortest`.
void exchange(clock_alignment& to, size_t a, const skewed_clock& clock_a,
              size_t b, const skewed_clock& clock_b, int64_t length,
              int64_t shortest, uint64_t seed) {
  random_stream rng{seed};
  for (int64_t time = 0; time < length; time += second / 50) {
    auto latency = [&] {
      return shortest
             + std::llround(10 * static_cast<double>(shortest) * rng.uniform());
    };
    to.add(a, b, clock_a.at(time), clock_b.at(time + latency()));
    to.add(b, a, clock_b.at(time), clock_a.at(time + latency()));
  }
}

/// The largest error of a correction, in nanoseconds.
double error_of(const clock_offset& estimate, const skewed_clock& own,
                const skewed_clock& reference, int64_t length) {
  double result = 0;
  for (int64_t time = 0; time <= length; time += length / 10)
    result = std::max(
      result, std::abs(static_cast<double>(estimate.corrected(own.at(time))
                                           - reference.at(time))));
  return result;
}

} // namespace

TEST_CASE("clocks an hour apart are aligned by messages", "[clock_alignment]") {
  auto ahead = GENERATE(3600 * second, -3600 * second, int64_t{0}, int64_t{5});
  skewed_clock here{7 * second};
  skewed_clock there{ahead};
  clock_alignment messages;
  exchange(messages, 0, here, 1, there, 5 * second, 100'000, 1);
  auto found = messages.offsets(2);
  REQUIRE(found[1]);
  CHECK(found[1]->drift == 0);
  // The minimum of 250 latencies is a few percent above the lower bound.
  CHECK(found[1]->uncertainty < 1.2 * 100'000);
  CHECK(error_of(*found[1], there, here, 5 * second) < 20'000);
}

TEST_CASE("clock drift is estimated", "[clock_alignment]") {
  auto gain = GENERATE(50e-6, -120e-6);
  skewed_clock here;
  skewed_clock there{3600 * second, gain};
  clock_alignment messages;
  constexpr auto length = 600 * second;
  exchange(messages, 0, here, 1, there, length, 1'000'000, 2);
  auto found = messages.offsets(2);
  REQUIRE(found[1]);
  CHECK(std::abs(found[1]->drift - gain) < 1e-6);
  // Without the linear fit, the error would reach 36 ms.
  CHECK(error_of(*found[1], there, here, length) < 1'000'000);
}

TEST_CASE("clocks are aligned transitively", "[clock_alignment]") {
  skewed_clock a, b{50 * second}, c{-20 * second};
  clock_alignment messages;
  exchange(messages, 0, a, 2, c, 3 * second, 50'000, 3);
  exchange(messages, 1, b, 2, c, 3 * second, 50'000, 4);
  auto found = messages.offsets(3);
  REQUIRE(found[1]);
  CHECK(error_of(*found[1], b, a, 3 * second) < 30'000);
  // The direct path is less accurate and is not used.
  exchange(messages, 0, a, 1, b, 3 * second, 50'000'000, 5);
  CHECK(messages.offsets(3)[1]->uncertainty == found[1]->uncertainty);
}

TEST_CASE("one-way messages do not determine a clock offset",
          "[clock_alignment]") {
  clock_alignment messages;
  for (int64_t time = 0; time < 100; ++time)
    messages.add(0, 1, time * second, time * second + 5000);
  auto found = messages.offsets(3);
  CHECK(found[0]);
  CHECK_FALSE(found[1]);
  CHECK_FALSE(found[2]);
}

} // namespace clock_alignment_test
