#include "tests/support/catch.hpp"

#include "actors/evaluation/evaluator.hpp"
#include "actors/node/payload_tensor.hpp"

#include <ATen/ops/full.h>

#include <map>

namespace evaluator_test {

using namespace caps;

namespace {

/// Keeps the latest metrics of each node and edge.
class latest_metrics final : public run_observer {
public:
  std::map<node_id, metrics_row> rows;
  std::map<std::pair<node_id, node_id>, edge_row> edges;

private:
  void notify(const run_event& event) override {
    match(
      event, [&](const metrics_row& x) { rows[x.node] = x; },
      [&](const edge_row& x) { edges[{x.from, x.to}] = x; });
  }
};

/// Returns the snapshot of a node that sends its peer one 100-byte message per
/// epoch.
evaluation_report periodic(node_id node, int64_t position) {
  evaluation_report report;
  report.stamp.source = node;
  report.position = position;
  report.messages_sent = static_cast<uint64_t>(position);
  report.bytes_sent = 100 * report.messages_sent;
  report.edges = {{1 - node, report.bytes_sent, report.messages_sent,
                   3 * report.messages_sent}};
  report.weights = to_payload(at::full({2}, static_cast<double>(node)));
  report.buffers = to_payload(at::full({0}, 0.));
  return report;
}

evaluator_config two_peers(run_observer& observer) {
  evaluator_config result;
  result.nodes = 2;
  result.mean_model = false;
  result.is_elastic = true;
  result.observer = &observer;
  return result;
}

} // namespace

TEST_CASE("a restarted node gets one row per position", "[evaluator]") {
  std::vector<int64_t> positions;
  lambda_observer rows{
    [&](const metrics_row& row) { positions.push_back(row.position); }};
  evaluator_state state;
  state.start(two_peers(rows));
  state.take(node_offline{{1, 0, 0, 0}, false});
  state.take(periodic(0, 1));
  state.take(node_offline{{0, 0, 0, 0}, true});
  state.take(periodic(0, 1));
  state.take(periodic(0, 2));
  CHECK(positions == std::vector<int64_t>{1, 2});
}

TEST_CASE("a node's lead keeps only two of its models in memory",
          "[evaluator]") {
  latest_metrics seen;
  evaluator_state state;
  auto config = two_peers(seen);
  // The engine's function copies to a file; see spilling_test.cpp.
  config.spill = [](const tensor_payload& vector) {
    return vector.empty() ? vector : to_payload(to_tensor(vector).clone());
  };
  state.start(std::move(config));
  std::vector<std::weak_ptr<const payload_storage>> models;
  auto report = [&](node_id node, int64_t position, int64_t value) {
    auto evaluation = periodic(node, position);
    evaluation.weights = to_payload(at::full({10'000}, value, at::kFloat));
    models.push_back(evaluation.weights.storage());
    state.take(std::move(evaluation));
  };
  for (int64_t position = 1; position <= 20; ++position)
    report(0, position, position);
  CHECK(std::ranges::count_if(models, [](auto& x) { return !x.expired(); })
        == 2);
  for (int64_t position = 1; position <= 20; ++position) {
    report(1, position, 0);
    CHECK((seen.edges[{0, 1}].distance.value()) == Approx(100 * position));
  }
}

TEST_CASE("a late snapshot updates both node and edge metrics", "[evaluator]") {
  latest_metrics seen;
  evaluator_state state;
  state.start(two_peers(seen));
  state.take(periodic(0, 1));
  CHECK(seen.rows.empty()); // node 1 has not finished epoch 1
  node_offline away;
  away.stamp.source = 1;
  state.take(away);
  state.take(periodic(0, 2));
  CHECK(seen.rows[0].position == 2);
  state.take(periodic(1, 1));
  CHECK(seen.rows[1].position == 1);
  for (node_id node : {0, 1}) {
    INFO(node);
    auto edge = seen.edges[{node, 1 - node}];
    CHECK(edge.position == seen.rows[node].position);
    CHECK(edge.bytes_sent == seen.rows[node].bytes_sent);
    CHECK(edge.messages_sent == seen.rows[node].messages_sent);
  }
  // The receiver reports missed messages.
  CHECK((seen.edges[{1, 0}].missed) == 6);
}

} // namespace evaluator_test
