#include "tests/support/catch.hpp"

#include "messages/base/errors.hpp"
#include "models/io/weights.hpp"
#include "tests/models/data/support.hpp"

#include <ATen/ops/arange.h>
#include <ATen/ops/equal.h>
#include <ATen/ops/full.h>
#include <ATen/ops/ones.h>
#include <ATen/ops/zeros.h>

namespace weights_test {

using namespace caps;
using test::message_of;
using test::temporary_folder;

namespace {

parameter_layout small_layout() {
  parameter_layout layout;
  layout.add("fc.weight", {2, 3}, parameter_role::matrix);
  layout.add("fc.bias", {2}, parameter_role::bias);
  layout.add_buffer("bn.running_mean", {4}, 0);
  return layout;
}

/// Exports weights with values 0 to 7 and buffers with values 0 to 3.
tensor_file exported() {
  return export_weights(small_layout(), at::arange(8, at::kFloat),
                        at::arange(4, at::kFloat));
}

std::string import_error(const tensor_file& file) {
  auto weights = at::zeros({8});
  auto buffers = at::zeros({4});
  auto result = message_of<input_error>(
    [&] { import_weights(small_layout(), file, "f", weights, buffers); });
  CHECK(weights.eq(0).all().item<bool>());
  return result;
}

} // namespace

TEST_CASE("weights are exported under their parameter names", "[weights]") {
  auto file = exported();
  REQUIRE(file.tensors.size() == 3);
  CHECK(file.tensors[0].name == "fc.weight");
  CHECK(
    at::equal(file.tensors[0].value, at::arange(6, at::kFloat).view({2, 3})));
  CHECK(file.tensors[1].name == "fc.bias");
  CHECK(at::equal(file.tensors[1].value, at::arange(6, 8, at::kFloat)));
  CHECK(file.tensors[2].name == "bn.running_mean");
  CHECK(file.metadata.at("format") == "pt");
}

TEST_CASE("weights round-trip through a file", "[weights]") {
  temporary_folder folder;
  auto path = folder.path() + "/w.safetensors";
  write_safetensors(path, exported());
  auto weights = at::zeros({8});
  auto buffers = at::zeros({4});
  import_weights(small_layout(), read_safetensors(path), path, weights,
                 buffers);
  CHECK(at::equal(weights, at::arange(8, at::kFloat)));
  CHECK(at::equal(buffers, at::arange(4, at::kFloat)));
}

TEST_CASE("import ignores num_batches_tracked and converts the dtype",
          "[weights]") {
  auto file = exported();
  file.tensors.push_back(
    {"bn.num_batches_tracked", at::full({}, 3, at::kLong)});
  auto weights = at::zeros({8}, at::kDouble);
  auto buffers = at::zeros({4}, at::kDouble);
  import_weights(small_layout(), file, "f", weights, buffers);
  CHECK(at::equal(weights, at::arange(8, at::kDouble)));
}

TEST_CASE("mismatched weights are rejected before any is copied", "[weights]") {
  auto file = exported();
  file.tensors[1].value = at::ones({3});
  CHECK(import_error(file)
        == "f stores 'fc.bias' as F32 [3], but the model expects a "
           "floating-point tensor of shape [2]");
  file.tensors[1].value = at::ones({2}, at::kLong);
  CHECK_THAT(import_error(file), contains("as I64 [2]"));
  file.tensors.erase(file.tensors.begin() + 1);
  CHECK(import_error(file)
        == "f is missing 'fc.bias' [2], which the model requires");
  file.tensors.push_back({"bias", at::ones({2})});
  CHECK(import_error(file)
        == "f is missing 'fc.bias' [2], which the model requires; it has the "
           "unexpected tensors 'bias'");
  file = exported();
  file.tensors.push_back({"fc2.weight", at::ones({1})});
  CHECK(import_error(file)
        == "f contains 'fc2.weight', which the model does not have");
}

} // namespace weights_test
