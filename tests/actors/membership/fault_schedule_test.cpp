#include "tests/support/catch.hpp"

#include "actors/membership/fault_schedule.hpp"

#include "messages/types.hpp"

#include <map>

namespace fault_schedule_test {

using namespace caps;

namespace {

using namespace std::chrono_literals;

fault crash_of(node_id node, fault::duration at) {
  fault result;
  result.nodes = {node};
  result.at = at;
  return result;
}

/// Restarts one of four nodes once per second on average.
fault random_restarts() {
  fault result;
  result.kind = fault_kind::restart;
  result.nodes = {0, 1, 2, 3};
  result.at = 10s;
  result.lasts = 1ms;
  result.gap = 1s;
  return result;
}

} // namespace

TEST_CASE("faults are ordered by time, then by declaration",
          "[fault_schedule]") {
  fault_schedule all{{crash_of(2, 5s), crash_of(1, 3s), crash_of(0, 5s)}, 1};
  REQUIRE(all.next() == fault::duration{3s});
  CHECK(all.take().nodes.front() == 1);
  CHECK(all.take().nodes.front() == 2);
  CHECK(all.next() == fault::duration{5s});
  CHECK(all.take().nodes.front() == 0);
  CHECK_FALSE(all.next());
}

TEST_CASE("random faults are seeded and occur at the configured rate",
          "[fault_schedule]") {
  constexpr int count = 4000;
  fault_schedule one{{random_restarts()}, 7}, same{{random_restarts()}, 7},
    other{{random_restarts()}, 8};
  std::map<node_id, int> fault_counts;
  fault::duration last{0};
  int differ = 0;
  for (int i = 0; i < count; ++i) {
    auto taken = one.take();
    auto same_fault = same.take();
    REQUIRE(taken.at == same_fault.at);
    REQUIRE(taken.nodes == same_fault.nodes);
    REQUIRE(taken.at >= last);
    REQUIRE(taken.nodes.size() == 1);
    REQUIRE(taken.lasts == fault::duration{1ms});
    REQUIRE_FALSE(taken.gap);
    differ += other.take().at != taken.at ? 1 : 0;
    ++fault_counts[taken.nodes.front()];
    last = taken.at;
  }
  CHECK(differ > count - 10);
  // Five standard deviations.
  CHECK(std::chrono::duration<double>{last - 10s}.count()
        == Approx(count).margin(5 * 63.2));
  for (node_id id = 0; id < 4; ++id)
    CHECK(fault_counts[id] == Approx(count / 4.).margin(5 * 27.4));
}

TEST_CASE("one-time faults interleave with random faults", "[fault_schedule]") {
  fault_schedule all{{random_restarts(), crash_of(3, 12s)}, 7};
  fault::duration last{0};
  bool seen = false;
  for (int i = 0; i < 20; ++i) {
    auto next = all.next();
    auto taken = all.take();
    CHECK(taken.at == next);
    CHECK(taken.at >= last);
    last = taken.at;
    seen |= taken.kind == fault_kind::crash;
  }
  CHECK(seen);
}

} // namespace fault_schedule_test
