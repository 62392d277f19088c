#include "tests/support/catch.hpp"

#include "models/io/weights.hpp"
#include "models/nets/loss.hpp"
#include "models/training/evaluation.hpp"
#include "tests/models/nets/gpt_reference.hpp"

namespace gpt_test {

using namespace caps;

const data_shape byte_windows{.sample = {64}, .vocabulary = 256};

TEST_CASE("gpt matches Hugging Face's GPT-2", "[gpt]") {
  test::gpt_reference gpt;
  auto loss = Approx(gpt.expected.at("loss").item().toDouble()).epsilon(1e-12);
  auto accuracy = Approx(gpt.expected.at("accuracy").item().toDouble());
  REQUIRE(accuracy != 0);
  CHECK(gpt.max_error("logits", gpt.forward(gpt.samples.input)) < 1e-12);
  auto summary = gpt.backward();
  CHECK(gpt.max_error("gradient", gpt.gradient) < 1e-12);
  CHECK(summary.loss == loss);
  CHECK(summary.metrics.at("accuracy") == accuracy);
  // Enough samples for several forward passes.
  auto sum = evaluate_batch(
    *gpt.model, gpt.weights, gpt.buffers,
    {gpt.samples.input.repeat({60, 1}), gpt.samples.target.repeat({60, 1})});
  CHECK(sum.count == 480);
  CHECK(sum.loss / 480 == loss);
  CHECK(sum.metrics.at("accuracy") / 480 == accuracy);
}

TEST_CASE("gpt has the published size of GPT-2", "[gpt]") {
  auto model
    = make_gpt({.sample = {1024}, .vocabulary = 50'257},
               {.layers = 12, .heads = 12, .width = 768, .bias = true});
  CHECK(model->layout().numel() == 124'439'808);
}

TEST_CASE("gpt saves and loads its tied head", "[gpt]") {
  test::gpt_reference gpt;
  auto saved = export_weights(gpt.model->layout(), gpt.weights, gpt.buffers);
  std::vector<std::string> names;
  for (const auto& tensor : saved.tensors)
    names.push_back(tensor.name);
  REQUIRE(join(names) == gpt.file.metadata.at("names"));
  auto restores = [&] {
    auto weights = at::zeros(gpt.weights.sizes(), at::kDouble);
    import_weights(gpt.model->layout(), saved, "file", weights, gpt.buffers);
    return weights.equal(gpt.weights);
  };
  CHECK(restores());
  SECTION("without the head") {
    saved.tensors.pop_back();
    CHECK(restores());
  }
  SECTION("without the embedding") {
    saved.tensors.erase(saved.tensors.begin());
    CHECK(restores());
  }
  SECTION("with an untied head") {
    saved.tensors.back().value = saved.tensors.back().value + 1;
    CHECK_THROWS_WITH(restores(), Catch::Contains("which the model ties"));
  }
}

TEST_CASE("gpt is initialized like nanoGPT", "[gpt]") {
  test::instance net_instance{
    make_gpt(byte_windows, {.layers = 2, .bias = true})};
  std::map<std::string, double> rms;
  for (const auto& tensor :
       export_weights(net_instance.model->layout(), net_instance.weights,
                      net_instance.buffers)
         .tensors)
    rms[tensor.name] = tensor.value.square().mean().sqrt().item().toDouble();
  for (std::string name : {"wte", "wpe", "h.0.attn.c_attn", "h.1.mlp.c_fc"})
    CHECK(rms.at("transformer." + name + ".weight")
          == Approx(0.02).epsilon(0.03));
  for (std::string name : {"h.0.attn.c_proj", "h.1.mlp.c_proj"}) {
    CHECK(rms.at("transformer." + name + ".weight")
          == Approx(0.01).epsilon(0.03));
    CHECK(rms.at("transformer." + name + ".bias") == 0);
  }
  CHECK(rms.at("transformer.ln_f.weight") == 1);
}

TEST_CASE("gpt draws dropout from the node's generator", "[gpt]") {
  test::instance net_instance{
    make_gpt(byte_windows, {.width = 8, .dropout = 0.5})};
  test::instance plain{make_gpt(byte_windows, {.width = 8})};
  auto input = at::zeros({2, 7}, at::kLong);
  auto logits = net_instance.forward(input, true, test::generator(1));
  CHECK(logits.equal(net_instance.forward(input, true, test::generator(1))));
  CHECK_FALSE(
    logits.equal(net_instance.forward(input, true, test::generator(2))));
  CHECK(net_instance.forward(input).equal(plain.forward(input)));
}

TEST_CASE("gpt and text require each other", "[gpt]") {
  CHECK_THROWS_WITH(make_gpt({{1, 28, 28}, 10}, {}),
                    Catch::Contains("data.name = \"text\""));
  for (auto name : {"logistic", "mlp", "lenet5", "resnet18", "least_squares"})
    CHECK_THROWS_WITH(test::make_net(name, byte_windows),
                      Catch::Contains("use 'gpt'"));
  CHECK_THROWS_WITH(make_gpt(byte_windows, {.heads = 3}),
                    Catch::Contains("not a multiple"));
  CHECK_THROWS_WITH(
    with_loss(make_gpt(byte_windows, {}), {.kind = "mse"}, byte_windows),
    Catch::Contains("plain cross entropy"));
}

} // namespace gpt_test
