#include "tests/support/catch.hpp"

#include "tests/runtime/support/reference_run.hpp"
#include "tests/support/max_or_nan.hpp"

#include <algorithm>
#include <cmath>

namespace protocol_reference_test {

using caps::test::vector;

namespace {

double relative_error(const vector& x, const vector& expected) {
  REQUIRE(x.size() == expected.size());
  double difference = 0;
  double scale = 0;
  for (size_t i = 0; i < x.size(); ++i) {
    difference
      = caps::test::max_or_nan(difference, std::abs(x[i] - expected[i]));
    scale = std::max(scale, std::abs(expected[i]));
  }
  return difference / scale;
}

} // namespace

TEST_CASE("actors reproduce the golden trajectories", "[protocol_reference]") {
  size_t checked = 0;
  for (const auto& file : caps::test::reference_files()) {
    auto x = caps::test::read_reference(file);
    if (x.nodes < 2)
      continue; // covered by the optimizer tests
    if (!x.center.empty())
      continue; // only the server reports parameters
    INFO(file.string() << ": " << x.protocol);
    auto steps = x.trajectory.size() - 1;
    auto plan = caps::test::plan_of(x, static_cast<int64_t>(steps));
    auto ours = caps::test::trajectory_of(plan);
    REQUIRE(ours.size() == steps);
    const auto& method = *plan.training.protocol;
    auto period = static_cast<size_t>(
      method.has_outer_model() ? method.local_steps() : 1);
    for (size_t k = 0; k < steps; ++k) {
      // Within a round, nodes report the last outer model.
      auto reported = k + 1 == steps ? steps : (k + 1) / period * period;
      for (size_t i = 0; i < x.nodes; ++i) {
        INFO("node " << i << " after " << k + 1 << " steps");
        REQUIRE(relative_error(ours[k][i], x.trajectory[reported][i]) <= 1e-9);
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
  auto x = caps::test::built_in_reference("views/" + name);
  auto served = !x.center.empty();
  constexpr int64_t steps = 24;
  auto plan = caps::test::plan_of(
    x, steps,
    {R"(fault=[{kind="restart", node=2, at="63ms", duration="40ms"}])"});
  auto ours = caps::test::trajectory_of(plan);
  size_t checked = 0;
  for (size_t k = 0; k < ours.size(); ++k)
    for (size_t i = 0; i <= x.nodes; ++i) {
      if (served != (i == x.nodes))
        continue;
      const auto& expected
        = served ? x.center.at(k + 1) : x.trajectory.at(k + 1).at(i);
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
  auto x = caps::test::built_in_reference(name);
  auto steps = static_cast<int64_t>(x.trajectory.size()) - 1;
  auto plan = caps::test::plan_of(x, steps);
  auto all = caps::test::trajectory_of(plan);
  // The server version counts the updates of all workers.
  auto rounds = x.center.size() - 1;
  REQUIRE(rounds == static_cast<size_t>(steps / x.hyper.local_steps));
  for (size_t round = 1; round <= rounds; ++round) {
    INFO("round " << round);
    auto version = round * x.nodes * static_cast<size_t>(x.hyper.local_steps);
    REQUIRE(relative_error(all.at(version - 1).at(x.nodes), x.center[round])
            <= 1e-9);
  }
}

TEST_CASE("Streaming DiLoCo fragments follow their golden trajectories",
          "[protocol_reference]") {
  auto x = caps::test::built_in_reference("paper_streaming_diloco");
  auto steps = x.center.size() - 1;
  auto plan = caps::test::plan_of(x, static_cast<int64_t>(steps));
  auto all = caps::test::trajectory_of(plan);
  // Nodes take an outer step when they merge its fragment.
  auto overlap = static_cast<size_t>(x.hyper.overlap);
  for (auto k = overlap; k <= steps; ++k) {
    INFO("after " << k << " steps");
    const auto& expected = x.center[k < steps ? k - overlap : k];
    for (size_t node = 0; node < x.nodes; ++node)
      REQUIRE(relative_error(all.at(k - 1).at(node), expected) <= 1e-9);
  }
}

} // namespace protocol_reference_test
