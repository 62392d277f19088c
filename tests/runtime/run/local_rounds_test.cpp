// Rounds of local updates, between peers and with servers. That single nodes
// follow the papers is held against golden trajectories in
// protocol_reference_test.cpp.

#include "tests/support/catch.hpp"

#include "actors/node/payload_tensor.hpp"
#include "models/errors.hpp"
#include "runtime/run/run_estimate.hpp"
#include "tests/runtime/support/recorded_run.hpp"

#include <ATen/ops/equal.h>
#include <ATen/ops/zeros_like.h>

#include <fmt/format.h>

namespace local_rounds_test {

using namespace caps;
using namespace caps::test;

namespace {

using list = std::vector<std::string>;

list operator+(list x, const list& y) {
  x.insert(x.end(), y.begin(), y.end());
  return x;
}

/// The last parameters of each node, or of the servers by the first of them,
/// and what all have sent in the end.
class end_keeper final : public run_observer {
public:
  void on_snapshot(const node_snapshot& x) override {
    if (x.final)
      weights[x.stamp.source] = to_tensor(x.weights).clone();
  }

  void on_row(const metrics_row& x) override { sent[x.node] = x.messages_sent; }

  uint64_t messages() const {
    uint64_t result = 0;
    for (const auto& [node, count] : sent)
      result += count;
    return result;
  }

  std::map<node_id, at::Tensor> weights;
  std::map<node_id, uint64_t> sent;
};

end_keeper run(const list& settings) {
  auto plan = small_plan(settings);
  end_keeper result;
  auto end = run_virtual(plan, {}, result);
  INFO(end.text);
  REQUIRE(end.text.empty());
  return result;
}

double distance(const at::Tensor& a, const at::Tensor& b) {
  return a.sub(b).norm().item<double>() / b.norm().item<double>();
}

const list full{"topology.kind=full", "nodes.count=4", "data.groups=4"};
const list nesterov{"protocol.outer=sgd"};
const list adam{"protocol.outer=adam", "protocol.outer_lr=0.05"};

} // namespace

TEST_CASE("on a full graph all nodes are equal after a round",
          "[local_rounds]") {
  auto dtype = GENERATE("float32", "float64");
  auto protocol = GENERATE("local_sgd", "diloco");
  INFO(dtype << " " << protocol);
  auto x = run(full
               + list{fmt::format("model.dtype={}", dtype),
                      fmt::format("protocol.name={}", protocol),
                      "protocol.local_steps=6", "optimizer.name=adamw"});
  REQUIRE(x.weights.size() == 4);
  for (const auto& [node, weights] : x.weights)
    CHECK(at::equal(weights, x.weights.at(0)));
  // In the middle of a round they are not.
  auto apart = run(full
                   + list{fmt::format("protocol.name={}", protocol),
                          "protocol.local_steps=5"});
  CHECK(distance(apart.weights.at(0), apart.weights.at(1)) > 1e-6);
}

TEST_CASE("servers do what peers do", "[local_rounds]") {
  auto own = GENERATE(list{"protocol.name=local_sgd"},
                      list{"protocol.name=diloco"} + nesterov,
                      list{"protocol.name=diloco"} + adam);
  auto servers = GENERATE(1, 3);
  INFO(own.back() << " " << servers);
  auto all = own
             + list{"nodes.count=4", "data.groups=4", "protocol.local_steps=4",
                    "optimizer={name=\"adamw\", lr=0.01}"};
  auto peers = run(all + list{"topology.kind=full"});
  auto served = run(all + list{fmt::format("protocol.servers={}", servers)});
  REQUIRE(served.weights.size() == 1);
  for (const auto& [node, weights] : peers.weights)
    CHECK(distance(served.weights.at(4), weights) < 1e-12);
}

TEST_CASE("the last round at servers is as long as there are updates",
          "[local_rounds]") {
  // 24 updates are two rounds of ten and one of four.
  list own{"protocol={name=\"local_sgd\", local_steps=10, servers=1}",
           "nodes.count=1", "data.groups=1"};
  auto served = run(own);
  // One worker alone trains as if it were by itself.
  auto alone = run({"protocol={name=\"local_sgd\", local_steps=24, servers=1}",
                    "nodes.count=1", "data.groups=1"});
  CHECK(distance(served.weights.at(1), alone.weights.at(1)) < 1e-12);
  // A pull, three pushes, and the parameters as often.
  CHECK(served.messages() == 8);
}

TEST_CASE("DiLoCo with plain steps of rate 1 is local SGD", "[local_rounds]") {
  list rounds{"protocol.local_steps=4", "nodes.count=4", "data.groups=4",
              "topology.kind=ring"};
  auto local = run(rounds + list{"protocol.name=local_sgd"});
  auto diloco
    = run(rounds
          + list{"protocol.name=diloco", "protocol.outer_lr=1",
                 "protocol.outer_momentum=0", "protocol.outer_nesterov=false"});
  for (const auto& [node, weights] : diloco.weights)
    CHECK(distance(weights, local.weights.at(node)) < 1e-12);
}

TEST_CASE("workers of one speed make rounds of DiLoCo if they may wait",
          "[local_rounds]") {
  list workers{"nodes.count=4", "data.groups=4", "protocol.local_steps=4"};
  auto diloco
    = run(workers + list{"protocol.name=diloco", "protocol.servers=1"});
  list asynchronous{"protocol.name=async_diloco", "protocol.outer_delay=4"};
  auto waiting = run(workers + asynchronous + list{"protocol.grace=1ms"});
  CHECK(distance(waiting.weights.at(4), diloco.weights.at(4)) < 1e-12);
  // Otherwise the first one goes on without what the others have learnt.
  auto hasty = run(workers + asynchronous);
  CHECK(distance(hasty.weights.at(4), diloco.weights.at(4)) > 1e-6);
}

TEST_CASE("a fragment that is lost is soon sent again", "[local_rounds]") {
  // Before the server gives its worker up, whatever else comes in time.
  auto seed = GENERATE(range(1, 7));
  INFO(seed);
  auto x
    = run({"protocol={name=\"streaming_diloco\", servers=4, "
           "local_steps=10, overlap=5}",
           "nodes.count=4", "data.groups=4", "training.epochs=100",
           "link.drop=0.05", "link.latency=1ms",
           "communication.timeout=adaptive", fmt::format("seed={}", seed)});
  CHECK(x.weights.size() == 1);
}

TEST_CASE("local SGD with rounds of one update is D-SGD", "[local_rounds]") {
  list ring{"nodes.count=4", "data.groups=4"};
  auto dsgd = run(ring + list{"protocol.name=dsgd", "protocol.mix=fresh"});
  auto local
    = run(ring + list{"protocol.name=local_sgd", "protocol.local_steps=1"});
  for (const auto& [node, weights] : local.weights)
    CHECK(distance(weights, dsgd.weights.at(node)) < 1e-12);
  CHECK(local.messages() == dsgd.messages());
}

TEST_CASE("who was not heard does not count", "[local_rounds]") {
  // Of 24 updates one in eight averages, and nearly nothing arrives.
  list lonely{"link.drop=0.999999", "communication.timeout=1ms",
              "communication.max_missed=9"};
  list own{"protocol.name=local_sgd", "protocol.local_steps=8"};
  auto x = run(own + lonely);
  auto alone = run({"protocol.name=local_sgd", "protocol.local_steps=25"});
  for (const auto& [node, weights] : x.weights)
    CHECK(at::equal(weights, alone.weights.at(node)));
}

TEST_CASE("any schedule of swaps counts rounds", "[local_rounds]") {
  // In six rounds of four updates; in each every node has a partner.
  auto x = run({"protocol.name=local_sgd", "protocol.local_steps=4",
                "nodes.count=4", "data.groups=4", "topology.kind=full",
                "communication.kind=random_matching"});
  CHECK(x.messages() == 6 * 4);
}

TEST_CASE("a round of base_k gives all the mean of all", "[local_rounds]") {
  auto protocol
    = GENERATE("name=\"dsgd\"", "name=\"dsgd\", mix=\"fresh\"",
               "name=\"local_sgd\", local_steps=2", "name=\"sparta\", share=1");
  INFO(protocol);
  list settings{fmt::format("protocol={{{}}}", protocol),
                "nodes.count=7",
                "data.groups=7",
                "topology.kind=base_k",
                "communication.kind=base_k",
                "training.same_start=false",
                "optimizer.lr=0"};
  auto apart = run(settings
                   + list{"link.drop=0.999999", "communication.timeout=1ms",
                          "communication.max_missed=99"});
  CHECK(distance(apart.weights[3], apart.weights[0]) > 0.1);
  auto x = run(settings);
  auto mean = at::zeros_like(x.weights[0]);
  for (const auto& [node, weights] : apart.weights)
    mean.add_(weights, 1.0 / 7);
  // With what was sent last, all hear all their neighbours before they begin.
  if (protocol == std::string{"name=\"dsgd\""})
    mean = x.weights[0];
  for (const auto& [node, weights] : x.weights)
    CHECK(distance(weights, mean) < 1e-6);
}

TEST_CASE("messages are as many as the cost says", "[local_rounds]") {
  auto own = GENERATE(list{"protocol.servers=0"}, list{"protocol.servers=2"});
  list settings{"protocol.name=diloco", "protocol.local_steps=6",
                "nodes.count=4", "data.groups=4"};
  auto sent = run(settings + own);
  auto promised = traffic_of(small_plan(settings + own));
  CHECK(promised.steps_a_round == 6);
  // Besides, workers ask servers for the first parameters, and get them.
  auto first = own.front().ends_with('2') ? 2 * 4 * 2 : 0;
  CHECK(static_cast<double>(sent.messages()) == promised.messages + first);
}

TEST_CASE("keys that make no sense without servers are refused",
          "[local_rounds]") {
  for (auto key : {"min_workers=1", "compressor=half", "compress_pulls=true"})
    CHECK_THROWS_WITH(
      small_plan({"protocol.name=diloco", fmt::format("protocol.{}", key)}),
      contains("there are no servers"));
  CHECK_THROWS_WITH(
    small_plan({"protocol={name=\"diloco\", servers=1}", "topology.kind=full"}),
    contains("diloco makes no use of it"));
  CHECK_THROWS_WITH(
    small_plan({"protocol.name=sync_sgd", "protocol.servers=0"}),
    contains("out of range"));
}

TEST_CASE("a run that ends before its first round says so", "[local_rounds]") {
  auto warnings
    = small_plan({"protocol.name=local_sgd", "protocol.local_steps=25"})
        .warnings;
  REQUIRE(warnings.size() == 1);
  CHECK_THAT(warnings.front(),
             contains("protocol.local_steps: no round comes to its end"));
  CHECK(small_plan({"protocol.name=local_sgd", "protocol.local_steps=24"})
          .warnings.empty());
}

} // namespace local_rounds_test
