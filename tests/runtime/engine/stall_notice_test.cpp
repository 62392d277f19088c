// Tests the notices that a stalled real-clock run prints.

#include "tests/support/catch.hpp"

#include "runtime/engine/execution/stall_notice.hpp"

namespace stall_notice_test {

using caps::stall_notice;

namespace {

using namespace std::chrono_literals;

const stall_notice::clock::time_point noon{12h};

} // namespace

TEST_CASE("stall notices list pending nodes, with exponential backoff",
          "[stall_notice]") {
  stall_notice notice{3, noon};
  CHECK_FALSE(notice.take(noon + 29s));
  CHECK(notice.take(noon + 30s)
        == "no progress for 30 s: waiting for node 0 (step 0), node 1 (step "
           "0), node 2 (step 0)");
  CHECK_FALSE(notice.take(noon + 59s));
  CHECK(notice.take(noon + 60s));
  CHECK_FALSE(notice.take(noon + 119s));
  // Any progress resets the timer.
  notice.observe(caps::step_progress{1, 40}, noon + 119s);
  notice.observe(caps::node_done{0}, noon + 119s);
  CHECK_FALSE(notice.take(noon + 148s));
  CHECK(
    notice.take(noon + 149s)
    == "no progress for 30 s: waiting for node 1 (step 40), node 2 (step 0)");
}

TEST_CASE("when all nodes are done a run waits for the evaluator",
          "[stall_notice]") {
  stall_notice notice{2, noon};
  notice.observe(caps::node_done{0}, noon);
  notice.observe(caps::node_done{1}, noon);
  notice.observe(caps::step_progress{1, 40}, noon); // late
  CHECK(notice.take(noon + 31s)
        == "no progress for 31 s: waiting for the evaluator");
}

TEST_CASE("stall notices abbreviate long node lists", "[stall_notice]") {
  stall_notice notice{100, noon};
  auto text = notice.take(noon + 30s);
  REQUIRE(text);
  CHECK(text->ends_with("node 4 (step 0) and 95 more"));
}

} // namespace stall_notice_test
