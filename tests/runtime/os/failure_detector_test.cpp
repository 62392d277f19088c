#include "tests/support/catch.hpp"

#include "messages/base/random_stream.hpp"
#include "runtime/os/failure_detector.hpp"

namespace failure_detector_test {

using namespace caps;
using namespace std::chrono_literals;

namespace {

/// Returns whether this heartbeat pattern causes a false failure detection.
bool raises_false_alarm(failure_detector& detector, int heartbeats,
                        failure_detector::duration every,
                        failure_detector::duration jitter) {
  random_stream random{1, 0, "signs of life"};
  for (int i = 0; i < heartbeats; ++i) {
    auto gap = every
               + std::chrono::duration_cast<failure_detector::duration>(
                 random.uniform() * jitter);
    if (gap > detector.limit())
      return true;
    detector.record_heartbeat(gap);
  }
  return false;
}

} // namespace

TEST_CASE("a fixed timeout applies from the first heartbeat",
          "[failure_detector]") {
  failure_detector detector{3s};
  CHECK(detector.limit() == failure_detector::start_max);
  for (int i = 0; i < 100; ++i) {
    detector.record_heartbeat(1ms);
    CHECK(detector.limit() == 3s);
  }
}

TEST_CASE("the adaptive timeout is maximal until it has enough samples",
          "[failure_detector]") {
  failure_detector detector;
  CHECK(detector.limit() == failure_detector::start_max);
  for (int i = 0; i < 7; ++i) {
    detector.record_heartbeat(100ms);
    CHECK(detector.limit() == failure_detector::adaptive_max);
  }
  detector.record_heartbeat(100ms);
  CHECK(detector.limit() == failure_detector::adaptive_min);
}

TEST_CASE("the adaptive timeout grows with heartbeat jitter",
          "[failure_detector]") {
  failure_detector regular, irregular, hopeless;
  // 20 minutes of heartbeats.
  CHECK_FALSE(raises_false_alarm(regular, 12'000, 100ms, 5ms));
  CHECK(regular.limit() == failure_detector::adaptive_min);
  CHECK_FALSE(raises_false_alarm(irregular, 8'000, 100ms, 400ms));
  CHECK(irregular.limit() > failure_detector::adaptive_min);
  CHECK(irregular.limit() < 3s);
  CHECK_FALSE(raises_false_alarm(hopeless, 1'000, 1s, 4s));
  CHECK(hopeless.limit() == failure_detector::adaptive_max);
}

TEST_CASE("old heartbeat intervals leave the window", "[failure_detector]") {
  failure_detector detector;
  for (int i = 0; i < 100; ++i)
    detector.record_heartbeat(i % 2 == 0 ? 100ms : 900ms);
  CHECK(detector.limit() > 5s);
  for (int i = 0; i < 64; ++i)
    detector.record_heartbeat(100ms);
  CHECK(detector.limit() == failure_detector::adaptive_min);
}

TEST_CASE("an already running peer gets no startup grace period",
          "[failure_detector]") {
  failure_detector detector;
  detector.expect_fast_start();
  CHECK(detector.limit() == failure_detector::adaptive_max);
  detector.record_heartbeat(100ms);
  CHECK(detector.limit() == 2500ms);
  failure_detector fixed{700ms};
  fixed.expect_fast_start();
  fixed.record_heartbeat(100ms);
  CHECK(fixed.limit() == 700ms);
}

} // namespace failure_detector_test
