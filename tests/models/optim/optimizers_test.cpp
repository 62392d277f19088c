// Tests properties of all registered optimizers. reference_test.cpp compares
// their values with golden trajectories.

#include "tests/support/catch.hpp"
#include "tests/support/memory_state.hpp"
#include "tests/support/set_options.hpp"

#include "models/optim/optimizer.hpp"
#include "models/rules/averaging.hpp"

#include <ATen/ops/arange.h>
#include <ATen/ops/empty_like.h>
#include <ATen/ops/equal.h>

#include <map>

namespace optimizers_test {

namespace {

std::shared_ptr<const caps::parameter_layout> example_layout() {
  auto result = std::make_shared<caps::parameter_layout>();
  result->add("a.weight", {60, 50}, caps::parameter_role::matrix);
  result->add("a.bias", {60}, caps::parameter_role::bias);
  result->add("b.weight", {7}, caps::parameter_role::norm_weight);
  result->add("b.bias", {7}, caps::parameter_role::norm_bias);
  return result;
}

const auto layout = example_layout();
constexpr int64_t weights = 3000;

at::Tensor wave(int phase, at::ScalarType dtype) {
  return at::arange(layout->numel(), at::kDouble)
    .mul(0.37)
    .add(phase)
    .sin()
    .to(dtype);
}

using option_values = caps::test::option_values;

struct variant {
  const char* name;
  option_values values;
};

/// One configuration per code path of each optimizer.
const std::vector<variant> variants{
  {"sgd", {}},
  {"sgd", {{"momentum", 0.9}, {"dampening", 0.1}, {"weight_decay", 0.1}}},
  {"sgd", {{"momentum", 0.9}, {"nesterov", true}}},
  {"adam", {{"weight_decay", 0.1}}},
  {"adam", {{"amsgrad", true}}},
  {"adamw", {}},
  {"lars", {{"weight_decay", 0.1}}},
  {"lars", {{"momentum", 0.0}, {"weights_only", true}}},
  {"delayed_nesterov", {{"delay", int64_t{3}}, {"activation", 0.2}}},
};

std::unique_ptr<caps::optimizer> make(const variant& x,
                                      at::ScalarType dtype = at::kDouble) {
  return caps::test::configured(caps::built_in_optimizers(), x.name, x.values)
    ->make(layout, dtype);
}

} // namespace

TEST_CASE("optimizers are bit-identical in place and out of place",
          "[optimizers]") {
  for (const auto& tested : variants) {
    INFO(tested.name);
    auto in_place = make(tested);
    auto out_of_place = make(tested);
    auto w = wave(0, at::kFloat);
    auto v = w.clone();
    for (int step = 1; step <= 3; ++step) {
      auto g = wave(step, at::kFloat);
      in_place->step(w, g, w);
      auto next = at::empty_like(v);
      out_of_place->step(v, g, next);
      v = next;
    }
    CHECK(at::equal(w, v));
  }
}

TEST_CASE("optimizers work in every precision", "[optimizers]") {
  // bfloat16 uses the tensor-operation fallback.
  auto dtype = GENERATE(at::kFloat, at::kBFloat16);
  auto tolerance = dtype == at::kFloat ? 1e-5 : 0.1;
  for (const auto& tested : variants) {
    INFO(tested.name);
    auto coarse = make(tested, dtype);
    auto fine = make(tested);
    auto w = wave(0, dtype);
    auto v = w.to(at::kDouble);
    for (int step = 1; step <= 3; ++step) {
      auto g = wave(step, dtype);
      coarse->step(w, g, w);
      fine->step(v, g.to(at::kDouble), v);
    }
    CHECK(w.to(at::kDouble).sub(v).abs().max().item<double>() < tolerance);
  }
}

TEST_CASE("a restored optimizer continues bit-exactly", "[optimizers]") {
  for (const auto& tested : variants) {
    INFO(tested.name);
    auto original = make(tested);
    auto w = wave(0, at::kFloat);
    auto step = [&](caps::optimizer& subject, const at::Tensor& at, int k) {
      subject.step(at, wave(k, at::kFloat), at);
    };
    for (int k = 1; k <= 3; ++k)
      step(*original, w, k);
    original->learning_rate(0.003);
    caps::test::memory_state saved;
    saved.save(*original);
    auto restored = make(tested);
    saved.load(*restored);
    CHECK(restored->learning_rate() == 0.003);
    auto v = w.clone();
    for (int k = 4; k <= 6; ++k) {
      step(*original, w, k);
      step(*restored, v, k);
    }
    CHECK(at::equal(w, v));
  }
}

TEST_CASE("the learning rate can change between steps", "[optimizers]") {
  for (const auto& tested : variants) {
    INFO(tested.name);
    auto subject = make(tested);
    auto w = wave(0, at::kDouble);
    subject->step(w, wave(1, at::kDouble), w);
    auto before = w.clone();
    subject->learning_rate(0);
    subject->step(w, wave(2, at::kDouble), w);
    // Only LARS folds past learning rates into its momentum.
    if (tested.values.empty() || std::string{tested.name} != "lars")
      CHECK(at::equal(w, before));
  }
}

TEST_CASE("biases and normalization layers can be excluded from weight decay",
          "[optimizers]") {
  for (auto name : {"sgd", "adam", "adamw"}) {
    INFO(name);
    auto run = [&](double decay, bool weights_only) {
      auto subject = make(
        {name,
         {{"weight_decay", decay}, {"decay_weights_only", weights_only}}});
      auto w = wave(0, at::kDouble);
      for (int k = 1; k <= 3; ++k)
        subject->step(w, wave(k, at::kDouble), w);
      return w;
    };
    auto partly = run(0.5, true);
    auto fully = run(0.5, false);
    auto never = run(0, false);
    CHECK(at::equal(partly.slice(0, 0, weights), fully.slice(0, 0, weights)));
    CHECK(at::equal(partly.slice(0, weights), never.slice(0, weights)));
    CHECK_FALSE(at::equal(fully.slice(0, weights), never.slice(0, weights)));
  }
}

TEST_CASE("lars can exclude biases and normalization layers", "[optimizers]") {
  auto lars = make({"lars",
                    {{"lr", 0.1},
                     {"momentum", 0.0},
                     {"weight_decay", 0.5},
                     {"weights_only", true}}});
  auto sgd = make({"sgd", {{"lr", 0.1}}});
  auto w = wave(0, at::kDouble);
  auto v = w.clone();
  lars->step(w, wave(1, at::kDouble), w);
  sgd->step(v, wave(1, at::kDouble), v);
  CHECK(at::equal(w.slice(0, weights), v.slice(0, weights)));
  CHECK_FALSE(at::equal(w.slice(0, 0, weights), v.slice(0, 0, weights)));
}

TEST_CASE("lars falls back to SGD for zero or infinite norms", "[optimizers]") {
  auto w = wave(0, at::kDouble);
  auto g = wave(1, at::kDouble);
  g.slice(0, weights, weights + 60).zero_();      // a.bias
  w.slice(0, weights + 60, weights + 67).zero_(); // b.weight
  g[weights + 70] = INFINITY;                     // b.bias
  auto v = w.clone();
  make({"lars", {{"lr", 0.1}, {"momentum", 0.0}}})->step(w, g, w);
  make({"sgd", {{"lr", 0.1}}})->step(v, g, v);
  CHECK(at::equal(w.slice(0, weights), v.slice(0, weights)));
  CHECK_FALSE(w.isnan().any().item<bool>());
}

TEST_CASE("lars invalidates cached norms when the weights change",
          "[optimizers]") {
  // One optimizer steps in place and can reuse cached norms. The other gets a
  // new tensor in every step.
  auto dtype = GENERATE(at::kFloat, at::kDouble);
  auto cached = make({"lars", {}});
  auto uncached = make({"lars", {}});
  auto w = wave(0, dtype);
  auto v = w.clone();
  for (int k = 1; k <= 8; ++k) {
    auto g = wave(k, dtype);
    cached->step(w, g, w);
    v = v.clone();
    uncached->step(v, g, v);
    REQUIRE(at::equal(w, v));
    std::vector<at::Tensor> received{wave(k + 10, dtype)};
    if (k % 4 == 1) { // by a rule
      caps::average_uniformly(w, received, w);
      caps::average_uniformly(v, received, v);
    } else if (k % 4 == 2) { // by a tensor operation on a view
      w.slice(0, 5, 900).mul_(1.5);
      v.slice(0, 5, 900).mul_(1.5);
    } else if (k % 4 == 3) { // by replacing the tensor
      w = w.mul(1.25);
      v = v.mul(1.25);
    }
  }
}

TEST_CASE("lars keeps no strong reference to the weights", "[optimizers]") {
  auto subject = make({"lars", {}});
  auto w = wave(0, at::kFloat);
  subject->step(w, wave(1, at::kFloat), w);
  CHECK(w.use_count() == 1);
}

TEST_CASE("options out of range are refused", "[optimizers]") {
  auto refuse
    = [](const variant& x) { CHECK_THROWS_AS(make(x), caps::input_error); };
  refuse({"sgd", {{"lr", -0.1}}});
  refuse({"sgd", {{"momentum", 1.0}}});
  refuse({"sgd", {{"lr", NAN}}});
  refuse({"sgd", {{"nesterov", true}}});
  refuse({"adam", {{"beta2", 1.0}}});
  refuse({"adam", {{"eps", 0.0}}});
  refuse({"lars", {{"trust_coefficient", 0.0}}});
  refuse({"delayed_nesterov", {{"activation", 0.3}}});
}

TEST_CASE("delayed_nesterov with delay 1 equals Nesterov momentum",
          "[optimizers]") {
  auto delayed
    = make({"delayed_nesterov",
            {{"lr", 0.1}, {"momentum", 0.8}, {"delay", int64_t{1}}}});
  auto plain
    = make({"sgd", {{"lr", 0.1}, {"momentum", 0.8}, {"nesterov", true}}});
  auto a = wave(0, at::kDouble);
  auto b = a.clone();
  for (int step = 0; step < 5; ++step) {
    delayed->step(a, wave(step, at::kDouble), a);
    plain->step(b, wave(step, at::kDouble), b);
  }
  CHECK(a.allclose(b, 1e-12, 1e-12));
}

TEST_CASE("optimizers reject vectors of the wrong size", "[optimizers]") {
  for (const auto& tested : variants) {
    INFO(tested.name);
    auto short_one = wave(0, at::kFloat).slice(0, 0, 100).clone();
    CHECK_THROWS_AS(make(tested)->step(short_one, short_one, short_one),
                    caps::error);
  }
}

} // namespace optimizers_test
