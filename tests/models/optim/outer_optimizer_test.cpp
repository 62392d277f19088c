// Tests the options and steps of outer optimizers. reference_test.cpp compares
// full trajectories with golden files.

#include "tests/support/catch.hpp"
#include "tests/support/memory_state.hpp"
#include "tests/support/set_options.hpp"

#include "models/optim/outer_optimizer.hpp"
#include "models/optim/outer_step.hpp"

#include <ATen/ops/equal.h>
#include <ATen/ops/full.h>

namespace outer_optimizer_test {

using namespace caps;

namespace {

constexpr int64_t length = 5;

std::shared_ptr<const parameter_layout> five_weights() {
  auto result = std::make_shared<parameter_layout>();
  result->add("a.weight", {length, 1}, parameter_role::matrix);
  return result;
}

at::Tensor all(double x) {
  return at::full({length}, x, at::kDouble);
}

outer_optimizer_choice choice_with(test::option_values values) {
  outer_optimizer_choice result{
    {.learning_rate = 0.5, .momentum = 0.75, .nesterov = true}};
  test::option_setter setter{std::move(values)};
  result.describe(setter);
  setter.finish();
  return result;
}

/// Returns the weight after two steps from 0 with gradient 1.
double two_steps(const outer_optimizer_choice& x) {
  auto rule = x.make(five_weights(), at::kDouble);
  auto w = all(0);
  rule->step(w, all(1), w);
  rule->step(w, all(1), w);
  return w[0].item<double>();
}

flat_buffer buffer_of(double x) {
  flat_buffer result{length, at::kDouble};
  result.writable().fill_(x);
  return result;
}

} // namespace

TEST_CASE("an outer optimizer has options of its own", "[outer_optimizer]") {
  // v = 1, then 1.75; each step is lr (1 + 0.75 v).
  CHECK(two_steps(choice_with({})) == -0.5 * (1.75 + 2.3125));
  CHECK(two_steps(choice_with({{"outer_lr", 1.0}})) == -(1.75 + 2.3125));
  CHECK(
    two_steps(choice_with({{"outer_momentum", 0.0}, {"outer_nesterov", false}}))
    == -1);
  // Adam uses its own defaults, and its first steps have length lr.
  auto adam = choice_with({{"outer", std::string{"adam"}}, {"outer_lr", 0.25}});
  CHECK(two_steps(adam) == Approx(-0.5));
  CHECK_THROWS_WITH(choice_with({{"lr", 1.0}}), "unknown option lr");
}

TEST_CASE("conflicting outer optimizer options are rejected",
          "[outer_optimizer]") {
  CHECK_NOTHROW(choice_with({}).check());
  CHECK_THROWS_WITH(choice_with({{"outer_momentum", 0.0}}).check(),
                    contains("nesterov needs a momentum"));
  for (const auto& name : built_in_optimizers().names())
    if (name == "muon")
      CHECK_THROWS(choice_with({{"outer", name}}));
    else
      CHECK_NOTHROW(choice_with({{"outer", name}}).check());
}

TEST_CASE("an outer step updates the weights from the start of the round",
          "[outer_optimizer]") {
  outer_step outer{choice_with({}).make(five_weights(), at::kDouble)};
  auto weights = buffer_of(8);
  auto delta = buffer_of(0);
  outer.begin(weights.read());
  // A second `begin` has no effect.
  outer.begin(all(100));
  auto start = weights.read();
  weights.writable().fill_(6);
  outer.step(weights, delta);
  // delta = 2, v = 2.
  CHECK(at::equal(delta.read(), all(2)));
  CHECK(at::equal(weights.read(), all(8 - 0.5 * (2 + 0.75 * 2))));
  CHECK(at::equal(start, all(8)));
  test::memory_state memory;
  memory.save(outer);
  auto again = buffer_of(6);
  weights.writable().fill_(5.25);
  outer.step(weights, delta);
  CHECK(at::equal(delta.read(), all(1)));
  CHECK(at::equal(weights.read(), all(6.25 - 0.5 * (1 + 0.75 * 2.5))));
  // The starting weights and momentum are restored; the learning rate comes
  // from the options.
  auto rates = choice_with({{"outer_lr", 1.0}});
  outer_step other{rates.make(five_weights(), at::kDouble)};
  memory.load(other);
  again.writable().fill_(5.25);
  other.step(again, delta);
  CHECK(at::equal(again.read(), all(6.25 - (1 + 0.75 * 2.5))));
}

TEST_CASE("outer SGD with learning rate 1 equals averaging",
          "[outer_optimizer]") {
  outer_step outer{std::make_unique<sgd>(sgd_options{.learning_rate = 1})};
  auto weights = buffer_of(8);
  auto delta = buffer_of(0);
  outer.begin(weights.read());
  for (auto mean : {6.5, 0.25, -3.0}) {
    weights.writable().fill_(mean);
    outer.step(weights, delta);
    CHECK(at::equal(weights.read(), all(mean)));
  }
}

} // namespace outer_optimizer_test
