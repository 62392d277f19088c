// Tests resharding the samples of absent nodes, on the virtual clock.

#include "tests/support/catch.hpp"

#include "runtime/recording/store/integrity.hpp"
#include "tests/runtime/support/recorded_run.hpp"

#include <ATen/TensorOperators.h>
#include <ATen/ops/from_blob.h>
#include <ATen/ops/linalg_lstsq.h>

#include <fmt/format.h>

#include <algorithm>

namespace data_resharding_test {

using namespace caps;
using namespace caps::test;

namespace {

using list = std::vector<std::string>;

/// Five nodes with 24 non-IID samples each, in full batches.
list full_batch_settings(const std::string& data, const std::string& fault) {
  return {"nodes.count=5",        "data.groups=5",
          "topology.kind=full",   "training.batch_size=0",
          "training.epochs=2000", fault,
          "recording.level=off",  "membership.data=" + data,
          "protocol.mix=fresh",   "membership.elastic=true"};
}

/// Returns the least-squares solution, excluding the shards of `without`.
at::Tensor solution(const run_plan& plan, const std::vector<node_id>& without) {
  std::vector<int64_t> samples;
  for (const auto& node : plan.nodes)
    if (std::ranges::find(without, node.id) == without.end())
      samples.insert(samples.end(), node.shard.begin(), node.shard.end());
  auto data = plan.data.train->gather(samples, at::kDouble);
  return std::get<0>(at::linalg_lstsq(data.input, data.target.reshape({-1, 1})))
    .reshape(-1);
}

/// Returns the distance from a node's final weights to `target`.
double distance(const recorded_run& run, node_id id, const at::Tensor& target) {
  auto bytes = run.weights.at(id);
  auto own = at::from_blob(bytes.data(), {target.numel()}, at::kDouble);
  return (own - target).norm().item<double>();
}

} // namespace

TEST_CASE("resharding a lost node's samples preserves the optimum",
          "[data_resharding]") {
  const std::string fault = R"(fault=[{node=3, at="1s"}])";
  temporary_folder folder;
  auto plan = small_plan(full_batch_settings("keep", fault));
  auto of_all = solution(plan, {});
  auto of_living = solution(plan, {3});
  REQUIRE((of_all - of_living).norm().item<double>() > 0.1);
  auto keep = record(folder / "keep", full_batch_settings("keep", fault), 1);
  auto share
    = record(folder / "share", full_batch_settings("redistribute", fault), 1);
  CHECK(keep.end.text == "");
  CHECK(share.end.text == "");
  for (node_id id : {0, 1, 2, 4}) {
    CHECK(distance(keep, id, of_living) < 1e-9);
    CHECK(distance(share, id, of_all) < 1e-9);
  }
}

TEST_CASE("a rejoining node gets its shard back", "[data_resharding]") {
  auto fault = GENERATE_MATRIX(
    3, R"(fault=[{kind="restart", node=3, at="1s", duration="2s"}])",
    R"(fault=[{kind="join", node=3, at="2s"}])",
    R"(fault=[{node=1, at="1s"}, {kind="join", node=4, at="3s"}])");
  INFO(fault);
  temporary_folder folder;
  auto share
    = record(folder / "share", full_batch_settings("redistribute", fault), 1);
  CHECK(share.end.text == "");
  auto of_all
    = solution(small_plan(full_batch_settings("redistribute", fault)), {});
  for (const auto& [id, weights] : share.weights)
    if (!(id == 1
          && std::string_view{fault}.find("node=1") != std::string::npos))
      CHECK(distance(share, id, of_all) < 1e-9);
}

TEST_CASE("runs with resharding replay", "[data_resharding]") {
  auto protocol = GENERATE("dsgd", "pdmm_sgd", "async_sgd");
  temporary_folder folder;
  list settings{"nodes.count=5",
                "data.groups=5",
                "recording.level=payloads",
                "training.epochs=6",
                "data.samples_per_node=20",
                "membership.data=redistribute",
                "membership.failure_timeout=30ms",
                R"(fault=[{kind="restart", node=3, at="63ms", duration="60ms"},
                          {node=1, at="110ms"}])",
                fmt::format("protocol.name={}", protocol)};
  auto one = record(folder / "one.caps", settings, 1);
  CHECK(one.end.text == "");
  auto told = contents(one, "note");
  CHECK(std::ranges::any_of(told, [](const std::string& row) {
    return row.find("trains on 5 samples of absent nodes") != std::string::npos;
  }));
  recording_file file{one.file};
  CHECK(check_integrity(file).events == one.outcome.events);
  check_replays(one);
  auto two = record(folder / "two.caps", settings, 2);
  CHECK(one.weights == two.weights);
  CHECK(contents(one, "event") == contents(two, "event"));
}

TEST_CASE("resharding requires elastic membership", "[data_resharding]") {
  CHECK_THROWS_WITH(small_plan({"membership.data=redistribute"}),
                    contains("membership.data"));
}

} // namespace data_resharding_test
