#include "tests/support/catch.hpp"

#include "models/io/weights.hpp"
#include "models/nets/loss.hpp"
#include "models/training/evaluation.hpp"
#include "tests/models/nets/gpt_reference.hpp"

namespace gpt_test {

using namespace caps;

const data_shape byte_windows{.sample = {64}, .vocabulary = 256};

TEST_CASE("gpt matches Hugging Face's GPT-2", "[gpt]") {
  test::gpt_reference x;
  auto loss = Approx(x.expected.at("loss").item().toDouble()).epsilon(1e-12);
  auto accuracy = Approx(x.expected.at("accuracy").item().toDouble());
  REQUIRE(accuracy != 0);
  CHECK(x.max_error("logits", x.forward(x.samples.input)) < 1e-12);
  auto summary = x.backward();
  CHECK(x.max_error("gradient", x.gradient) < 1e-12);
  CHECK(summary.loss == loss);
  CHECK(summary.metrics.at("accuracy") == accuracy);
  // Enough samples for several forward passes.
  auto sum = evaluate_batch(
    *x.model, x.weights, x.buffers,
    {x.samples.input.repeat({60, 1}), x.samples.target.repeat({60, 1})});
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
  test::gpt_reference x;
  auto saved = export_weights(x.model->layout(), x.weights, x.buffers);
  std::vector<std::string> names;
  for (const auto& tensor : saved.tensors)
    names.push_back(tensor.name);
  REQUIRE(join(names) == x.file.metadata.at("names"));
  auto restores = [&] {
    auto weights = at::zeros(x.weights.sizes(), at::kDouble);
    import_weights(x.model->layout(), saved, "file", weights, x.buffers);
    return weights.equal(x.weights);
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
  test::instance x{make_gpt(byte_windows, {.layers = 2, .bias = true})};
  std::map<std::string, double> rms;
  for (const auto& tensor :
       export_weights(x.model->layout(), x.weights, x.buffers).tensors)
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
  test::instance x{make_gpt(byte_windows, {.width = 8, .dropout = 0.5})};
  test::instance plain{make_gpt(byte_windows, {.width = 8})};
  auto input = at::zeros({2, 7}, at::kLong);
  auto logits = x.forward(input, true, test::generator(1));
  CHECK(logits.equal(x.forward(input, true, test::generator(1))));
  CHECK_FALSE(logits.equal(x.forward(input, true, test::generator(2))));
  CHECK(x.forward(input).equal(plain.forward(input)));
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
