// Tests the limits of the links between processes.

#include "tests/support/catch.hpp"

#include "runtime/cluster/control/link_config.hpp"
#include "tests/runtime/support/recorded_run.hpp"

namespace link_config_test {

using namespace caps;

TEST_CASE("the send queue limit scales with the number of edges",
          "[link_config]") {
  auto plan = test::small_plan(
    {"nodes.count=12", "topology.kind=full", "data.features=100000"});
  auto where = placement::round_robin(plan.training.nodes, 2);
  auto limits = limits_of(plan, where, 0).at(1);
  CHECK(limits.waiting_bytes >= 2 * 36 * limits.vector_bytes);
}

} // namespace link_config_test
