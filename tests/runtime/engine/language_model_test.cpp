#include "tests/support/catch.hpp"

#include "models/io/weights.hpp"
#include "models/tensor/parameter_slices.hpp"
#include "runtime/engine/planning/built_in_components.hpp"
#include "runtime/engine/planning/data_metadata.hpp"
#include "tests/models/nets/support.hpp"
#include "tests/runtime/support/recorded_run.hpp"

namespace language_model_test {

using namespace caps;

constexpr auto tiny_gpt = R"(
nodes.count = 2
data = {name = "text", context_length = 4, test_fraction = 0.2}
model = {name = "gpt", layers = 1, heads = 2, width = 8, dropout = 0.1}
training = {epochs = 3, batch_size = 2}
optimizer = {name = "muon", lr = 0.02}
)";

struct text_fixture {
  test::temporary_folder folder;

  text_fixture() {
    test::write_text(folder / "text",
                     "the quick brown fox jumps over the lazy dog");
  }

  run_plan plan(std::vector<std::string> settings) const {
    settings.push_back("data.path=" + (folder / "text").string());
    return make_plan(
      parse_scenario(tiny_gpt, "gpt.toml", settings, built_in_components()));
  }

  test::recorded_run train(const std::string& name,
                           const std::vector<std::string>& settings,
                           size_t threads = 1) const {
    auto planned = plan(settings);
    return test::record(folder / name, planned, threads);
  }
};

TEST_CASE_METHOD(text_fixture,
                 "gpt with muon is reproducible and resumes from snapshots",
                 "[language_model]") {
  std::string protocol = GENERATE("diloco", "streaming_diloco");
  std::vector<std::string> settings{
    "protocol.name=" + protocol, "protocol.local_steps=2",
    protocol == "diloco" ? "protocol.servers=2" : "protocol.fragments=2"};
  auto original = train("one.caps", settings);
  REQUIRE(original.weights.contains(protocol == "diloco" ? 2 : 0));
  CHECK(train("two.caps", settings, 2).weights == original.weights);
  test::check_replays(original);
  auto forked = test::fork(original, folder / "fork.caps",
                           std::ssize(test::events_of(original)) * 2 / 3, {});
  CHECK(forked.from > 0);
  CHECK(forked.weights == original.weights);
}

TEST_CASE_METHOD(text_fixture, "muon gives the same weights on several servers",
                 "[language_model]") {
  auto one = train("one.caps", {"protocol.name=sync_sgd"}).weights;
  auto three
    = train("three.caps", {"protocol.name=sync_sgd", "protocol.servers=3"})
        .weights;
  CHECK(one.at(2) == three.at(2));
}

TEST_CASE("slices of whole tensors are balanced and never empty",
          "[language_model]") {
  parameter_layout tensors;
  for (int64_t size : {1, 1, 90, 8})
    tensors.add("", {size}, parameter_role::matrix);
  CHECK(slice_boundaries(tensors, 2, true) == std::vector<int64_t>{0, 92, 100});
  CHECK(slice_boundaries(tensors, 4, true)
        == std::vector<int64_t>{0, 1, 2, 92, 100});
  CHECK_THROWS_WITH(slice_boundaries(tensors, 5, true),
                    Catch::Contains("at most 4 servers"));
}

TEST_CASE_METHOD(text_fixture, "fine-tuning keeps the saved vocabulary",
                 "[language_model]") {
  auto original = plan({});
  test::instance x{
    original.scenario.model.factory()->make(original.data.train->shape())};
  auto saved = export_weights(x.model->layout(), x.weights, x.buffers);
  saved.metadata = data_metadata(original);
  test::write_text(folder / "weights", to_safetensors(saved));
  auto init_from = "model.init_from=" + (folder / "weights").string();
  test::write_text(folder / "text", std::string(40, 'z'));
  auto first
    = plan({init_from}).data.train->gather(std::vector<int64_t>{0}, at::kFloat);
  CHECK(first.input[0][0].item().toLong() == 26);
  test::write_text(folder / "text", "a fox!");
  CHECK_THROWS_WITH(
    plan({init_from}),
    Catch::Contains("text:1: the character \"!\" is not in the vocabulary"));
}

} // namespace language_model_test
