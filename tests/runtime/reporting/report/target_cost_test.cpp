// Tests the time and traffic needed to reach a target accuracy.

#include "tests/support/catch.hpp"

#include "runtime/reporting/report/target_cost.hpp"

#include <cmath>
#include <vector>

namespace target_cost_test {

using namespace caps;

namespace {

metrics_row row(node_id node, int64_t position, double time, uint64_t bytes,
                std::optional<double> accuracy) {
  metrics_row result;
  result.node = node;
  result.position = position;
  result.time = time;
  result.bytes_sent = bytes;
  result.test.set(accuracy_metric, accuracy);
  return result;
}

/// Two nodes, evaluated after epochs 1 and 3.
const std::vector<metrics_row> rows{
  row(0, 1, 1.0, 100, 0.4),          row(1, 1, 2.0, 300, 0.6),
  row(0, 2, 3.0, 200, std::nullopt), row(1, 2, 4.0, 600, std::nullopt),
  row(0, 3, 5.0, 300, 0.6),          row(1, 3, 6.0, 900, 0.8)};

} // namespace

TEST_CASE("the cost to target is interpolated between evaluations",
          "[target_cost]") {
  auto x = cost_of_target(rows, 0.6); // halfway from 0.5 to 0.7
  REQUIRE(x);
  CHECK(x->seconds == Approx(4));
  CHECK(x->bytes == Approx(800));
  CHECK(cost_of_target(rows, 0.7)->seconds == Approx(6));
}

TEST_CASE("the traffic of an offline node still counts", "[target_cost]") {
  auto without_node_0 = rows;
  without_node_0.erase(without_node_0.begin() + 4);
  CHECK(cost_of_target(without_node_0, 0.8).value().bytes == Approx(200 + 900));
}

TEST_CASE("the first evaluation can already meet the target", "[target_cost]") {
  auto x = cost_of_target(rows, 0.5);
  REQUIRE(x);
  CHECK(x->seconds == Approx(2));
  CHECK(x->bytes == Approx(400));
}

TEST_CASE("a minimized metric reaches its target from above", "[target_cost]") {
  auto losses = rows;
  for (auto& x : losses)
    x.test.set(loss_metric, x.position == 1
                              ? std::nan("")
                              : 6.0 / static_cast<double>(x.position));
  metric_objective loss{loss_metric, true};
  CHECK(cost_of_target(losses, 2.5, loss).value().seconds == Approx(5));
  CHECK(cost_of_target(losses, 10, loss).value().seconds == Approx(4));
  CHECK_FALSE(cost_of_target(losses, 1.9, loss));
}

TEST_CASE("an unreached target has no cost", "[target_cost]") {
  CHECK_FALSE(cost_of_target(rows, 0.71));
  CHECK_FALSE(cost_of_target({}, 0.1));
}

} // namespace target_cost_test
