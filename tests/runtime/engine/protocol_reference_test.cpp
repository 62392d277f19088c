#include "tests/support/catch.hpp"

#include "tests/runtime/support/reference_run.hpp"
#include "tests/support/max_or_nan.hpp"

#include <algorithm>
#include <cmath>

namespace protocol_reference_test {

using caps::test::vector;

namespace {

double relative_error(const vector& actual, const vector& expected) {
  REQUIRE(actual.size() == expected.size());
  double difference = 0;
  double scale = 0;
  for (size_t i = 0; i < actual.size(); ++i) {
    difference
      = caps::test::max_or_nan(difference, std::abs(actual[i] - expected[i]));
    scale = std::max(scale, std::abs(expected[i]));
  }
  return difference / scale;
}

} // namespace

TEST_CASE("actors reproduce the golden trajectories", "[protocol_reference]") {
  size_t checked = 0;
  for (const auto& file : caps::test::reference_files()) {
    auto ref = caps::test::read_reference(file);
    if (ref.nodes < 2)
      continue; // covered by the optimizer tests
    if (!ref.center.empty())
      continue; // only the server reports parameters
    INFO(file.string() << ": " << ref.protocol);
    auto steps = ref.trajectory.size() - 1;
    auto plan = caps::test::plan_of(ref, static_cast<int64_t>(steps));
    auto ours = caps::test::trajectory_of(plan);
    REQUIRE(ours.size() == steps);
    const auto& method = *plan.training.protocol;
    auto period = static_cast<size_t>(
      method.has_outer_model() ? method.local_steps() : 1);
    for (size_t k = 0; k < steps; ++k) {
      // Within a round, nodes report the last outer model.
      auto reported = k + 1 == steps ? steps : (k + 1) / period * period;
      for (size_t i = 0; i < ref.nodes; ++i) {
        INFO("node " << i << " after " << k + 1 << " steps");
        REQUIRE(relative_error(ours[k][i], ref.trajectory[reported][i])
                <= 1e-9);
      }
    }
    ++checked;
  }
  CHECK(checked >= 32);
}

TEST_CASE("runs with a node restart follow their golden trajectories",
          "[protocol_reference]") {
  const std::string name
    = GENERATE("dsgd", "gossip_sgd", "pdmm_sgd", "admm_sgd", "pdmm_isvr",
               "admm_isvr", "c_admm", "push_sum", "gradient_tracking",
               "d_squared", "choco_sgd", "sync_sgd", "async_sgd");
  INFO(name);
  auto ref = caps::test::built_in_reference("views/" + name);
  auto served = !ref.center.empty();
  constexpr int64_t steps = 24;
  auto plan = caps::test::plan_of(
    ref, steps,
    {R"(fault=[{kind="restart", node=2, at="63ms", duration="40ms"}])"});
  auto ours = caps::test::trajectory_of(plan);
  size_t checked = 0;
  for (size_t k = 0; k < ours.size(); ++k)
    for (size_t i = 0; i <= ref.nodes; ++i) {
      if (served != (i == ref.nodes))
        continue;
      const auto& expected
        = served ? ref.center.at(k + 1) : ref.trajectory.at(k + 1).at(i);
      if (expected.empty() || ours[k][i].empty())
        continue;
      INFO("node " << i << " after " << k + 1 << " steps");
      REQUIRE(relative_error(ours[k][i], expected) <= 1e-9);
      ++checked;
    }
  // Node 2 is absent for six updates; a server reports once per epoch. An
  // asynchronous worker skips four steps, which shortens its server's run.
  CHECK(checked == (name == "async_sgd" ? 23 : served ? 24 : 3 * 24 - 6));
}

TEST_CASE("servers follow their golden trajectories", "[protocol_reference]") {
  auto name = GENERATE("paper_easgd", "paper_async_diloco",
                       "paper_async_diloco_active");
  INFO(name);
  auto ref = caps::test::built_in_reference(name);
  auto steps = static_cast<int64_t>(ref.trajectory.size()) - 1;
  auto plan = caps::test::plan_of(ref, steps);
  auto all = caps::test::trajectory_of(plan);
  // The server version counts the updates of all workers.
  auto rounds = ref.center.size() - 1;
  REQUIRE(rounds == static_cast<size_t>(steps / ref.hyper.local_steps));
  for (size_t round = 1; round <= rounds; ++round) {
    INFO("round " << round);
    auto version
      = round * ref.nodes * static_cast<size_t>(ref.hyper.local_steps);
    REQUIRE(relative_error(all.at(version - 1).at(ref.nodes), ref.center[round])
            <= 1e-9);
  }
}

TEST_CASE("Streaming DiLoCo fragments follow their golden trajectories",
          "[protocol_reference]") {
  auto ref = caps::test::built_in_reference("paper_streaming_diloco");
  auto steps = ref.center.size() - 1;
  auto plan = caps::test::plan_of(ref, static_cast<int64_t>(steps));
  auto all = caps::test::trajectory_of(plan);
  // Nodes take an outer step when they merge its fragment.
  auto overlap = static_cast<size_t>(ref.hyper.overlap);
  for (auto k = overlap; k <= steps; ++k) {
    INFO("after " << k << " steps");
    const auto& expected = ref.center[k < steps ? k - overlap : k];
    for (size_t node = 0; node < ref.nodes; ++node)
      REQUIRE(relative_error(all.at(k - 1).at(node), expected) <= 1e-9);
  }
}

} // namespace protocol_reference_test
