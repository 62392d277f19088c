// What processes of a run expect of each other.

#include "tests/support/catch.hpp"

#include "runtime/launch/run_links.hpp"
#include "tests/runtime/support/recorded_run.hpp"

namespace run_links_test {

using namespace caps;

TEST_CASE("only where nobody waits may messages take each other's place",
          "[run_links]") {
  auto may = [](const std::string& settings) {
    auto plan = test::small_plan({settings});
    auto where = placement::evenly(plan.environment->nodes, 2);
    return limits_of(plan, where, 0).at(1).newest_suffices;
  };
  CHECK(may("communication.mode=overlap"));
  for (auto settings : {"protocol.name=dsgd", "protocol.name=async_sgd",
                        "protocol.name=ad_psgd", "protocol.name=pdmm_sgd"})
    CHECK_FALSE(may(settings));
}

TEST_CASE("a link has room for what its edges carry", "[run_links]") {
  auto plan = test::small_plan(
    {"nodes.count=12", "topology.kind=full", "data.features=100000"});
  auto where = placement::evenly(plan.environment->nodes, 2);
  auto limits = limits_of(plan, where, 0).at(1);
  CHECK(limits.waiting_bytes >= 2 * 36 * limits.payload_bytes);
}

} // namespace run_links_test
