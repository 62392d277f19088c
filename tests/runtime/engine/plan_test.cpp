// Tests how scenario settings are resolved into a run plan.

#include "tests/support/catch.hpp"

#include "messages/base/errors.hpp"
#include "models/kernels/device/device.hpp"
#include "tests/runtime/support/recorded_run.hpp"

#include <ATen/Context.h>

namespace plan_test {

using namespace caps;
using test::small_plan;

TEST_CASE("mixing weights can be set per edge", "[plan]") {
  auto plan
    = small_plan({"edge=[{from=0, to=1, weight=0.5}, "
                  "{from=2, to=0, bidirectional=false, weight=0.125}]"});
  // The Metropolis-Hastings weights of a three-node ring are 1/3.
  const auto& first = plan.nodes[0];
  CHECK(first.in_neighbors[0].weight == 0.5);
  CHECK(first.in_neighbors[1].weight == 0.125);
  CHECK(first.self_weight == 0.375);
  const auto& second = plan.nodes[1];
  CHECK(second.in_neighbors[0].weight == 0.5);
  CHECK(second.self_weight == Approx(1.0 / 6));
  CHECK(plan.nodes[2].self_weight == Approx(1.0 / 3));
  CHECK_THAT(plan.mixing_properties.not_doubly_stochastic, contains("column"));
}

TEST_CASE("averaging uses the per-edge weights", "[plan]") {
  // With zero edge weights, nodes train independently.
  auto run = [](const std::vector<std::string>& settings) {
    test::temporary_folder folder;
    return test::record(folder / "run.caps", settings, 1).weights;
  };
  const std::string cut = "edge=[{from=0, to=1, weight=0}, "
                          "{from=1, to=2, weight=0}, {from=2, to=0, weight=0}]";
  auto cut_off = run({cut});
  // Dropped messages then have no effect.
  CHECK(cut_off
        == run({cut, "communication.mode=overlap", "link.message_loss=0.5"}));
  CHECK(cut_off != run({}));
}

TEST_CASE("invalid edge weights are rejected", "[plan]") {
  auto refusal = [](const std::vector<std::string>& settings) {
    try {
      small_plan(settings);
    } catch (const input_error& e) {
      return std::string{e.what()};
    }
    return std::string{"none"};
  };
  CHECK_THAT(refusal({"edge=[{from=0, to=1, weight=0.9}]"}),
             contains("node 0") && contains("more than 1"));
  CHECK_THAT(refusal({"nodes.count=4", "topology.kind=\"ring\"",
                      "edge=[{from=0, to=2, weight=0.1}]"}),
             contains("edge") && contains("node 0 does not send to node 2"));
  CHECK_THAT(refusal({"edge=[{from=0, to=7, weight=0.1}]"}),
             contains("node ids must be from 0 to 2"));
  CHECK_THAT(refusal({"edge=[{from=0, to=1, weight=1.5}]"}), contains("1.5"));
  CHECK_THAT(
    refusal({"protocol.name=sync_sgd", "edge=[{from=0, to=3, weight=0.5}]"}),
    contains("edge[0].weight: is not used by sync_sgd"));
}

TEST_CASE("duplicate node and edge entries are rejected", "[plan]") {
  CHECK_THROWS_WITH(
    small_plan({"node=[{id=1, slowdown=2}, {id=1, slowdown=3}]"}),
    contains("duplicate [[node]] for node 1; the first is at"));
  CHECK_THROWS_WITH(small_plan({"edge=[{from=0, to=1, message_loss=0.1}, "
                                "{from=1, to=0, message_loss=0.2}]"}),
                    contains("duplicate [[edge]] for the edge from node 1 to "
                             "node 0; the first is at"));
  CHECK_NOTHROW(small_plan({"edge=[{from=0, to=1, bidirectional=false}, "
                            "{from=1, to=0, bidirectional=false}]"}));
  CHECK_THROWS_WITH(small_plan({"topology={kind=\"edges\", "
                                "edges=[0, 1, 1, 2, 1, 0]}"}),
                    contains("edge 1 - 0 is given twice"));
}

TEST_CASE("nodes and edges start at different offsets of a shared trace",
          "[plan]") {
  test::temporary_folder folder;
  auto trace = folder / "times";
  test::write_text(trace, "0.1\n0.2\n0.3\n0.4\n0.5\n0.6\n");
  auto own = folder / "own";
  test::write_text(own, "0.1\n0.2\n");
  auto name_of = [](const auto& x) { return "trace=\"" + x.string() + "\""; };
  auto plan = small_plan(
    {"link." + name_of(trace), "compute." + name_of(trace),
     "edge=[{from=0, to=2, bidirectional=false, " + name_of(own) + "}]"});
  std::vector<size_t> starts;
  for (const auto& node : plan.nodes)
    for (const auto& [to, link] : node.links)
      if (link.trace == trace)
        starts.push_back(link.trace_start);
  CHECK(starts == std::vector<size_t>{0, 1, 2, 3, 4});
  CHECK(plan.nodes[0].links.at(2).trace_start == 0);
  CHECK(plan.nodes[2].compute.trace_start == 4);
}

TEST_CASE("rules that divide by the learning rate reject a rate of zero",
          "[plan]") {
  auto protocol = GENERATE("{name='pdmm_sgd'}", "{name='admm_sgd'}",
                           "{name='pdmm_isvr'}", "{name='admm_isvr', piw=1}");
  auto plan_with = [&](const std::string& schedule) {
    return small_plan({std::string{"protocol="} + protocol, "training.epochs=3",
                       "lr_schedule=" + schedule});
  };
  for (auto schedule :
       {"{kind='cosine', length=2}", "{warmup=2, warmup_start=0.0}"})
    CHECK_THROWS_WITH(plan_with(schedule),
                      contains("lr_schedule")
                        && contains("the learning rate is 0"));
  CHECK_NOTHROW(plan_with("{kind='cosine', length=3}"));
}

TEST_CASE("device names are resolved or rejected", "[plan]") {
  CHECK(find_device("cpu").is_cpu());
  CHECK(find_device("auto").is_cpu() == !at::hasCUDA());
  CHECK(small_plan({"model.device=auto"}).training.options.device()
        == find_device("auto"));
  for (auto name : {"gpu", "cuda:", "cuda:x", "cuda:-1", "cuda0", ""})
    CHECK_THROWS_WITH(find_device(name), contains("expected auto"));
  CHECK_THROWS_WITH(find_device("cuda:1000"),
                    contains("GPU 1000 is not available"));
  CHECK_THROWS_WITH(small_plan({"model.device=cuda:1000"}),
                    contains("model.device")
                      && contains("GPU 1000 is not available"));
}

} // namespace plan_test
