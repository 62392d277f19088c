// Tests the training state of a planned node.

#include "actors/node/model/training_state.hpp"

#include "tests/support/catch.hpp"

#include "actors/node/model/initial_weights.hpp"
#include "tests/runtime/support/recorded_run.hpp"

namespace training_state_test {

using namespace caps;

// An event records the digest of the weights only if their version has changed.
TEST_CASE("the version of a node's weights never repeats", "[training_state]") {
  auto plan = test::small_plan({"protocol.name=fedavg"});
  const auto& client = plan.nodes[0];
  auto environment = std::make_shared<node_environment>(
    node_environment{plan.training, nullptr, nullptr, nullptr,
                     std::make_shared<initial_weights>(), nullptr});
  training_state state{environment, client};
  state.vectors().weights().writable();
  auto trained = state.weights_version();
  SECTION("after a round") {
    state.release_model();
  }
  SECTION("after a restart") {
    state.reinitialize(client);
  }
  CHECK(state.weights_version() > trained);
}

} // namespace training_state_test
