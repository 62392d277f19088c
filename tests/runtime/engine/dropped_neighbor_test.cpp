// Peer protocols with a neighbor that falls silent. The reference is LAPACK's
// least-squares solution for the data of the nodes that remain.

#include "tests/support/catch.hpp"

#include "actors/node/payload_tensor.hpp"
#include "actors/node/protocol.hpp"
#include "runtime/engine/execution/run.hpp"
#include "runtime/engine/planning/built_in_components.hpp"
#include "runtime/scenario/plugin/components.hpp"
#include "tests/runtime/support/recorded_run.hpp"
#include "tests/support/max_or_nan.hpp"

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <vector>

using namespace caps;

namespace {
namespace dropped_neighbor {

using strings = std::vector<std::string>;

constexpr auto ring = R"(
seed = 3
nodes.count = 4
communication.timeout = "50ms"
data = {name = "least_squares", rows = 48, features = 2, groups = 4, spread = 1}
partition.kind = "contiguous"
model = {name = "least_squares", intercept = false, dtype = "float64"}
training = {batch_size = 0, epochs = 300}
evaluation.every = 300
compute.step_time = "10ms"
)";

constexpr auto crash = "fault=[{node=2, at='45ms'}]";

struct variant {
  std::string protocol;
  /// Whether it reaches the minimizer of non-IID data at a constant rate.
  bool exact = false;
  strings settings{};
};

const std::vector<variant> variants{
  {"dsgd"},
  {"dsgd", false, {"protocol.compressor=top_k", "protocol.ratio=0.5"}},
  {"gossip_sgd"},
  {"choco_sgd", false, {"protocol.ratio=0.5"}},
  {"push_sum"},
  {"push_sum", false, {"topology.kind=exponential"}},
  {"sparta", false, {"protocol.ratio=0.5"}},
  {"ad_psgd"},
  {"local_sgd", false, {"protocol.local_steps=2"}},
  {"diloco", false, {"protocol.local_steps=2", "protocol.outer_momentum=0.5"}},
  {"slowmo", false, {"protocol.local_steps=2", "protocol.slow_momentum=0.3"}},
  {"pdmm_sgd", true, {"protocol.mu=2"}},
  {"admm_sgd", true, {"communication.kind=every_step", "protocol.mu=2"}},
  {"pdmm_isvr", true, {"protocol.piw=0.5"}},
  {"admm_isvr", true, {"communication.kind=every_step", "protocol.piw=0.5"}},
  {"c_admm", true, {"protocol.mu=50", "protocol.rho=10"}},
  {"d_squared", true, {"topology.lazy=true"}},
  {"exact_diffusion", true},
  {"gradient_tracking", true},
};

class observed_run final : public run_observer {
public:
  /// By default, inexact protocols get shards with a common minimizer.
  observed_run(const variant& tested, strings settings, bool non_iid = false) {
    settings.push_back("protocol.name=" + tested.protocol);
    settings.insert(settings.end(), tested.settings.begin(),
                    tested.settings.end());
    if (tested.protocol
        == "dsgd") // needs lr L < 1 + the lowest eigenvalue of W
      settings.push_back("optimizer.lr=0.008");
    else if (tested.protocol != "c_admm")
      settings.push_back("optimizer.lr=0.015");
    if (!tested.exact && !non_iid)
      settings.insert(settings.end(), {"data.spread=0", "data.noise=0"});
    auto plan = make_plan(
      parse_scenario(ring, "test", settings, built_in_components()));
    shards_ = plan.node_shards;
    data_ = plan.data.train;
    REQUIRE(run_virtual(plan, run_settings{}, {*this}).text == "");
  }

  /// The largest relative distance of `nodes` from the minimizer of their data.
  double error(const std::vector<node_id>& nodes) const {
    std::vector<int64_t> rows;
    for (auto id : nodes)
      for (auto row : shards_[static_cast<size_t>(id)])
        rows.push_back(row);
    auto [a, b] = data_->gather(rows, at::kDouble, {}, nullptr);
    auto best = a.pinverse().mv(b.flatten());
    double result = 0;
    for (auto id : nodes)
      result = caps::test::max_or_nan(
        result, weights_.at(id).dist(best).item<double>());
    return result / best.norm().item<double>();
  }

  std::string log;
  /// The highest severity in `log`.
  event_severity severity = event_severity::info;
  /// The number of AD-PSGD's averages in which each node took part.
  std::map<node_id, double> averages;

private:
  void notify(const run_event& event) override {
    match(
      event,
      [&](const node_event& change) {
        log += change.text + '\n';
        severity = std::max(severity, change.severity);
      },
      [&](const node_metrics& metrics) {
        for (const auto& metric : metrics.values)
          if (metric.name == "pairs_averaged")
            averages[metrics.stamp.source] = metric.value;
      },
      [&](const evaluation_report& report) {
        if (report.final)
          weights_[report.stamp.source] = to_tensor(report.weights).clone();
      });
  }

  std::shared_ptr<const dataset> data_;
  decltype(run_plan::node_shards) shards_;
  std::map<node_id, at::Tensor> weights_;
};

TEST_CASE("the dropped-neighbor tests cover every peer protocol",
          "[dropped_neighbor]") {
  auto known = built_in_protocols();
  for (const auto& entry : known.entries()) {
    CAPTURE(entry.name);
    // A ring cannot drop a neighbor. NoLoCo retransmits instead; its lost
    // partners are in test_low_communication.py.
    if (entry.factory()->servers().servers == 0
        && !entry.factory()->forms_ring() && entry.name != "noloco")
      CHECK(std::ranges::count(variants, entry.name, &variant::protocol) > 0);
  }
}

TEST_CASE("survivors reach the minimizer of their data", "[dropped_neighbor]") {
  for (const auto& tested : matrix_cases(3, variants)) {
    CAPTURE(tested.protocol, tested.settings);
    // With jitter, timeouts also spread to the edges between survivors.
    observed_run got{tested, {crash, "link.latency=2ms", "link.jitter=1ms"}};
    CHECK(got.error({0, 1, 3}) < 1e-4);
  }
}

/// The variants that support `mode`, which is "async" or "overlap".
std::vector<variant> variants_in(const std::string& mode) {
  auto wanted
    = mode == "async" ? communication_mode::async : communication_mode::overlap;
  std::vector<variant> result;
  for (auto tested : variants) {
    auto settings = tested.settings;
    settings.push_back("protocol.name=" + tested.protocol);
    auto loaded = parse_scenario(ring, "test", settings, built_in_components());
    auto modes = loaded.scenario.protocol.factory()->modes();
    tested.settings.push_back("communication.mode=" + mode);
    // The other tests cover each protocol's default mode.
    if (modes.front() != wanted && std::ranges::count(modes, wanted) > 0)
      result.push_back(tested);
  }
  REQUIRE(!result.empty());
  return result;
}

TEST_CASE("a crash is detected without a barrier", "[dropped_neighbor]") {
  std::string mode = GENERATE("async", "overlap");
  for (const auto& tested : matrix_cases(5, variants_in(mode))) {
    CAPTURE(tested.protocol, tested.settings);
    observed_run got{tested, {crash}};
    CHECK_THAT(got.log, contains("node 3 stops waiting for node 2"));
    CHECK(got.error({0, 1, 3}) < 1e-4);
  }
}

TEST_CASE("a neighbor that never sends is dropped before the timeout",
          "[dropped_neighbor]") {
  observed_run got{{"dsgd"},
                   {"communication.mode=overlap", "communication.timeout=100s",
                    "fault=[{node=2, at='5ms'}]", "training.epochs=400"}};
  CHECK(got.error({0, 1, 3}) < 1e-4);
}

TEST_CASE("a short run in which no message arrives is degraded",
          "[dropped_neighbor]") {
  observed_run got{{"dsgd"},
                   {"communication.mode=overlap", "communication.timeout=100s",
                    "link.message_loss=1", "training.epochs=30"}};
  CHECK_THAT(got.log,
             contains("node 3 finishes without any message from node 2"));
  CHECK(got.severity == event_severity::degraded);
}

TEST_CASE("a responder detects a crashed initiator", "[dropped_neighbor]") {
  observed_run got{{"dsgd"},
                   {crash, "communication={mode='async', kind='round'}",
                    "communication.positions=[0,1,0, 1,2,0, 2,3,0, 3,0,0]"}};
  CHECK_THAT(got.log, contains("node 3 stops waiting for node 2: no message"));
  CHECK(got.error({0, 1, 3}) < 1e-4);
}

TEST_CASE("duals recover from a partition without a barrier",
          "[dropped_neighbor]") {
  for (const auto& tested :
       variants_in(GENERATE_MATRIX(2, "async", "overlap"))) {
    if (!tested.exact)
      continue;
    CAPTURE(tested.protocol, tested.settings);
    observed_run got{
      tested,
      {"fault=[{kind='partition', nodes=[2], at='45ms', duration='600ms'}]",
       "membership.failure_timeout=1000s"}};
    CHECK(got.error({0, 1, 2, 3}) < 1e-4);
  }
}

TEST_CASE("a dropped neighbor counts again after it returns",
          "[dropped_neighbor]") {
  for (const auto& tested : matrix_cases(6, variants)) {
    auto undisturbed
      = tested.exact ? 0 : observed_run{tested, {}, true}.error({0, 1, 2, 3});
    for (std::string kind : {"pause", "partition"}) {
      CAPTURE(kind, tested.protocol, tested.settings);
      observed_run got{tested,
                       {"fault=[{kind='" + kind
                          + "', nodes=[2], at='45ms', duration='600ms'}]",
                        "membership.failure_timeout=1000s"},
                       true};
      if (kind == "pause")
        CHECK_THAT(got.log, contains("node 2 is responding again"));
      // In AD-PSGD, the delayed node takes its last steps alone, so the error
      // says nothing. It misses 60 of 300 steps, with about one average each.
      if (tested.protocol == "ad_psgd")
        CHECK(got.averages.at(2) > 200);
      else
        CHECK(got.error({0, 1, 2, 3}) < 1.5 * undisturbed + 1e-4);
    }
  }
}

TEST_CASE("lost messages leave no lasting error", "[dropped_neighbor]") {
  std::string loss
    = GENERATE("message_loss=0.3", "message_loss=1, bidirectional=false");
  for (auto tested : matrix_cases(6, variants)) {
    if (tested.protocol
        == "push_sum") // The published step needs reliable links.
      tested.settings.push_back("protocol.step_on=ratio");
    CAPTURE(loss, tested.protocol, tested.settings);
    observed_run got{
      tested,
      {"edge=[{from=1, to=2, " + loss + "}]", "communication.max_missed=5"}};
    CHECK(got.error({0, 1, 2, 3}) < 1e-4);
  }
}

TEST_CASE("slow and finished neighbors are not dropped", "[dropped_neighbor]") {
  std::string mode = GENERATE("async", "overlap");
  std::string delay
    = GENERATE("node=[{id=2, slowdown=40}]", "link.latency=500ms");
  CAPTURE(mode, delay);
  CHECK(observed_run{
          {"dsgd"},
          {"communication.mode=" + mode, "communication.timeout=2s", delay}}
          .log
        == "");
}

TEST_CASE("a late neighbor degrades a run only if it is given up",
          "[dropped_neighbor]") {
  auto pause_with = [](const std::string& timeout) {
    return observed_run{
      {"dsgd"},
      {"communication.mode=overlap", "communication.timeout=" + timeout,
       "fault=[{kind='pause', nodes=[2], at='45ms', duration='600ms'}]",
       "membership.failure_timeout=1000s"}};
  };
  auto late = pause_with("2s");
  CHECK_THAT(late.log, contains("node 3 excludes silent node 2"));
  CHECK(late.severity == event_severity::info);
  CHECK(pause_with("300ms").severity == event_severity::degraded);
}

TEST_CASE("snapshots restore dropped edges and pending repairs",
          "[dropped_neighbor]") {
  std::string protocol
    = GENERATE("gradient_tracking", "choco_sgd", "push_sum", "ad_psgd");
  CAPTURE(protocol);
  test::temporary_folder folder;
  auto original
    = test::record(folder.path() + "/run.caps",
                   {"protocol.name=" + protocol, "link.message_loss=0.3",
                    "communication.max_missed=1"},
                   1);
  auto last = std::ssize(test::events_of(original));
  auto resumed
    = test::fork(original, folder.path() + "/fork.caps", last * 3 / 4, {});
  CHECK(resumed.from > 0);
  CHECK(resumed.weights == original.weights);
}

} // namespace dropped_neighbor
} // namespace
