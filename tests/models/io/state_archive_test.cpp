#include "tests/support/catch.hpp"

#include "messages/base/errors.hpp"
#include "models/io/state_archive.hpp"
#include "models/optim/optimizer.hpp"
#include "models/tensor/random_state.hpp"
#include "models/tensor/state_values.hpp"
#include "tests/models/data/support.hpp"
#include "tests/support/set_options.hpp"

#include <ATen/CPUGeneratorImpl.h>
#include <ATen/ops/arange.h>
#include <ATen/ops/empty.h>
#include <ATen/ops/equal.h>
#include <ATen/ops/full.h>
#include <ATen/ops/ones.h>

#include <bit>
#include <limits>

namespace state_archive_test {

using namespace caps;
using test::message_of;

namespace {

struct inner {
  int64_t count = 0;

  void visit_state(state_visitor& visitor) { visitor.integer("count", count); }
};

/// Has one field of each supported type and a nested component.
struct component {
  at::Tensor velocity;
  at::Tensor missing;
  double rate = 0;
  std::string blob;
  std::vector<int64_t> order;
  inner nested;

  void visit_state(state_visitor& visitor) {
    visitor.tensor("velocity", velocity);
    visitor.tensor("missing", missing);
    visitor.real("rate", rate);
    visitor.bytes("blob", blob);
    visitor.integers("order", order);
    visit_nested(visitor, "nested", nested);
  }
};

component full_component() {
  return {
    at::arange(6, at::kFloat).view({2, 3}),       {},
    std::numeric_limits<double>::denorm_min(),    std::string{"a\0b\xff", 4},
    {3, -1, std::numeric_limits<int64_t>::min()}, {42}};
}

tensor_file saved(component x) {
  state_writer writer;
  x.visit_state(writer);
  return writer.contents();
}

void restore(component& x, tensor_file file) {
  state_reader reader{std::move(file), "archive"};
  x.visit_state(reader);
  reader.finish();
}

} // namespace

TEST_CASE("state round-trips bit-exactly", "[state_archive]") {
  auto original = full_component();
  component restored;
  restored.missing = at::ones({1}); // reset by the restore
  restore(restored, saved(original));
  CHECK(at::equal(restored.velocity, original.velocity));
  CHECK_FALSE(restored.missing.defined());
  CHECK(restored.rate == original.rate);
  CHECK(restored.blob == original.blob);
  CHECK(restored.order == original.order);
  CHECK(restored.nested.count == 42);
}

TEST_CASE("special floating-point values keep their bits", "[state_archive]") {
  for (auto rate : {-0.0, std::numeric_limits<double>::infinity(),
                    std::bit_cast<double>(0x7ff8000000000123)}) {
    component original, restored;
    original.rate = rate;
    restore(restored, saved(original));
    CHECK(std::bit_cast<uint64_t>(restored.rate)
          == std::bit_cast<uint64_t>(rate));
  }
}

TEST_CASE("a fresh component is valid state", "[state_archive]") {
  auto original = full_component();
  restore(original, saved({}));
  CHECK_FALSE(original.velocity.defined());
  CHECK(original.blob.empty());
  CHECK(original.order.empty());
  CHECK(original.nested.count == 0);
}

TEST_CASE("names of nested components are joined by dots", "[state_archive]") {
  std::vector<std::string> names;
  for (const auto& x : saved(full_component()).tensors)
    names.push_back(x.name);
  CHECK(names
        == std::vector<std::string>{"velocity", "rate", "blob", "order",
                                    "nested.count"});
}

TEST_CASE("restoring replaces tensors and never writes into them",
          "[state_archive]") {
  auto file = saved(full_component());
  component restored;
  auto other_owner = restored.velocity = at::ones({2, 3});
  restore(restored, file);
  CHECK(at::equal(other_owner, at::ones({2, 3})));
}

TEST_CASE("state of another configuration is refused", "[state_archive]") {
  auto file = saved(full_component());
  auto message = [](component y, const tensor_file& x) {
    return message_of<input_error>([&] { restore(y, x); });
  };
  component other;
  other.velocity = at::ones({3, 2});
  CHECK(message(other, file)
        == "archive stores 'velocity' as F32 [2, 3], but this run expects F32 "
           "[3, 2]");
  other.velocity = at::ones({2, 3}, at::kDouble);
  CHECK(message(other, file).find("expects F64 [2, 3]") != std::string::npos);
  auto lacking = file;
  lacking.tensors.pop_back();
  CHECK(message({}, lacking)
        == "archive is missing 'nested.count': it was written by another "
           "configuration");
  auto extra = file;
  extra.tensors.push_back({"second_moment", at::ones({1})});
  CHECK(message({}, extra)
        == "archive has the unexpected field 'second_moment': it was written "
           "by another configuration");
  auto changed = file;
  changed.tensors[1].value = at::ones({1});
  CHECK(message({}, changed)
        == "archive stores 'rate' as F32 [1], expected F64 with 0 dimensions");
}

TEST_CASE("a list size larger than the stored list is rejected",
          "[state_archive]") {
  tensor_file file;
  file.tensors.push_back(
    {"list.size", at::full({}, int64_t{1} << 50, at::kLong)});
  state_reader reader{std::move(file), "archive"};
  std::vector<at::Tensor> list;
  CHECK(
    message_of<input_error>([&] { visit_value(reader, "list", list); })
    == "archive is missing 'list.0': it was written by another configuration");
}

TEST_CASE("restored random generators continue their sequences",
          "[state_archive]") {
  random_stream stream{3};
  auto generator = at::make_generator<at::CPUGeneratorImpl>(7);
  auto draw = [&] { return at::empty({5}).normal_(0, 1, generator); };
  stream.next();
  draw();
  state_writer writer;
  visit_random(writer, "stream", stream);
  visit_random(writer, "generator", generator);
  auto file = writer.contents();
  auto expected = stream.next();
  auto numbers = draw();

  stream = random_stream{99};
  generator = at::make_generator<at::CPUGeneratorImpl>(99);
  state_reader reader{file, "archive"};
  visit_random(reader, "stream", stream);
  visit_random(reader, "generator", generator);
  CHECK(stream.next() == expected);
  CHECK(at::equal(draw(), numbers));
}

TEST_CASE("saving random state does not disturb it", "[state_archive]") {
  auto draw = [](bool save) {
    auto generator = at::make_generator<at::CPUGeneratorImpl>(7);
    // An odd number of normals leaves one cached inside the generator.
    at::empty({3}, at::kDouble).normal_(0, 1, generator);
    state_writer writer;
    if (save)
      visit_random(writer, "generator", generator);
    return at::empty({4}, at::kDouble).normal_(0, 1, generator);
  };
  CHECK(at::equal(draw(true), draw(false)));
}

TEST_CASE("every optimizer resumes bit for bit", "[state_archive]") {
  auto layout = std::make_shared<parameter_layout>();
  layout->add("fc.weight", {3, 4}, parameter_role::matrix);
  layout->add("fc.bias", {3}, parameter_role::bias);
  layout->add("head.weight", {2, 3}, parameter_role::matrix);
  auto n = layout->numel();
  auto random = [&](uint64_t seed) {
    auto generator = at::make_generator<at::CPUGeneratorImpl>(seed);
    return at::empty({n}).normal_(0, 1, generator);
  };
  for (const auto& name : built_in_optimizers().names()) {
    INFO(name);
    auto make = [&] {
      test::option_values options;
      if (name == "sgd" || name == "lars")
        options["momentum"] = 0.9;
      return test::configured(built_in_optimizers(), name, options)
        ->make(layout, at::TensorOptions{at::kFloat});
    };
    auto run
      = [&](optimizer& stepper, at::Tensor& weights, int first, int last) {
          for (int i = first; i < last; ++i) {
            auto next = at::empty({n});
            stepper.step(weights, random(static_cast<uint64_t>(i)), next);
            weights = next;
          }
        };
    auto weights = random(1000);
    auto original = make();
    original->learning_rate(0.03);
    run(*original, weights, 0, 5);
    state_writer writer;
    writer.tensor("weights", weights);
    visit_nested(writer, "optimizer", *original);
    auto saved = to_safetensors(writer.contents());
    run(*original, weights, 5, 10);

    at::Tensor resumed;
    auto copy = make();
    state_reader reader{from_safetensors(saved, "archive"), "archive"};
    reader.tensor("weights", resumed);
    visit_nested(reader, "optimizer", *copy);
    reader.finish();
    run(*copy, resumed, 5, 10);
    CHECK(copy->learning_rate() == 0.03);
    CHECK(at::equal(resumed, weights));
  }
}

} // namespace state_archive_test
