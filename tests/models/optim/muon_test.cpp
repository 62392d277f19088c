#include "tests/support/catch.hpp"

#include "models/optim/optimizer.hpp"
#include "tests/models/nets/gpt_reference.hpp"
#include "tests/support/set_options.hpp"

namespace muon_test {

using namespace caps;
using name_vector = std::vector<std::string>;

std::unique_ptr<optimizer>
optimizer_for(const parameter_layout& parameters, const std::string& name,
              const test::option_values& options = {}) {
  return test::configured(built_in_optimizers(), name, options)
    ->make(std::make_shared<parameter_layout>(parameters), at::kDouble);
}

/// The parameters of `model` whose first step differs from AdamW's.
name_vector orthogonalized(const std::string& model, const data_shape& data,
                           const name_vector& patterns = {}) {
  test::instance net_instance{test::make_net(model, data)};
  const auto& parameters = net_instance.model->layout();
  auto after_step = [&](const std::unique_ptr<optimizer>& rule) {
    auto next = net_instance.weights.clone();
    rule->step(net_instance.weights, net_instance.weights, next);
    return parameter_views(parameters, next);
  };
  auto adamw = after_step(optimizer_for(parameters, "adamw"));
  auto mixed = after_step(
    optimizer_for(parameters, "muon", {{"adamw_parameters", patterns}}));
  name_vector result;
  for (size_t i = 0; i < mixed.size(); ++i)
    if (!mixed[i].equal(adamw[i]))
      result.push_back(parameters.entries()[i].name);
  return result;
}

TEST_CASE("muon matches torch.optim.Muon with AdamW", "[muon]") {
  auto error_of = [](const std::string& name, test::option_values options) {
    test::gpt_reference gpt;
    options["lr"] = 0.02;
    auto rule = optimizer_for(gpt.model->layout(), "muon", options);
    for (int step = 0; step < 3; ++step) {
      gpt.backward();
      rule->step(gpt.weights, gpt.gradient, gpt.weights);
      rule->learning_rate(rule->learning_rate() / 2);
    }
    return gpt.max_error(name, gpt.weights);
  };
  CHECK(error_of("muon", {}) < 1e-9);
  CHECK(
    error_of("muon_variant", {{"nesterov", false},
                              {"momentum", 0.8},
                              {"weight_decay", 0.3},
                              {"ns_steps", int64_t{3}},
                              {"adjust_lr", std::string{"match_rms_adamw"}}})
    < 1e-9);
}

TEST_CASE("muon selects hidden matrices, or by name", "[muon]") {
  data_shape images{{1, 28, 28}, 10};
  CHECK(
    orthogonalized("lenet5", images)
    == name_vector{"conv1.weight", "conv2.weight", "fc1.weight", "fc2.weight"});
  CHECK(orthogonalized("lenet5", images, {"conv*", "fc1.weight"})
        == name_vector{"fc2.weight", "fc3.weight"});
  CHECK(orthogonalized("gpt", {.sample = {4}, .vocabulary = 5},
                       {"*.h.*", "lm_head.*"})
        == name_vector{"transformer.wpe.weight"});
  CHECK_THROWS_WITH(orthogonalized("lenet5", images, {"head.*"}),
                    Catch::Contains("matches no parameter"));
  CHECK_THROWS_WITH(orthogonalized("logistic", images),
                    Catch::Contains("no hidden weight matrix"));
}

TEST_CASE("muon refuses a slice that splits a matrix", "[muon]") {
  auto model = test::make_net("mlp", {{4}, 2});
  CHECK_THROWS_WITH(optimizer_for(part_of(model->layout(), 0, 7), "muon"),
                    Catch::Contains("'fc1.weight' is split"));
}

} // namespace muon_test
