// Tests the limits of the links between processes.

#include "tests/support/catch.hpp"

#include "runtime/cluster/control/link_config.hpp"
#include "tests/runtime/support/recorded_run.hpp"

namespace link_config_test {

using namespace caps;

TEST_CASE("queued messages are superseded only if nodes never wait",
          "[link_config]") {
  auto may = [](const std::string& settings) {
    auto plan = test::small_plan({settings});
    auto where = placement::round_robin(plan.training.nodes, 2);
    return limits_of(plan, where, 0).at(1).drop_superseded;
  };
  CHECK(may("communication.mode=overlap"));
  CHECK(may("communication.mode='overlap'\nmembership.elastic=true"));
  for (auto settings : {"protocol.name=dsgd", "protocol.name=async_sgd",
                        "protocol.name=ad_psgd", "protocol.name=pdmm_sgd"})
    CHECK_FALSE(may(settings));
}

TEST_CASE("the send queue limit scales with the number of edges",
          "[link_config]") {
  auto plan = test::small_plan(
    {"nodes.count=12", "topology.kind=full", "data.features=100000"});
  auto where = placement::round_robin(plan.training.nodes, 2);
  auto limits = limits_of(plan, where, 0).at(1);
  CHECK(limits.waiting_bytes >= 2 * 36 * limits.vector_bytes);
}

} // namespace link_config_test
