#include "tests/support/catch.hpp"

#include "messages/base/errors.hpp"
#include "models/data/dataset.hpp"
#include "models/data/image_dataset.hpp"
#include "models/data/preprocessing.hpp"
#include "models/io/safetensors.hpp"
#include "tests/support/array_maker.hpp"
#include "tests/support/files.hpp"
#include "tests/support/set_options.hpp"

#include <ATen/TensorOperators.h>
#include <ATen/ops/allclose.h>
#include <ATen/ops/arange.h>
#include <ATen/ops/full.h>
#include <ATen/ops/ones.h>

#include <numeric>

namespace file_data_test {

using namespace caps;
using namespace caps::test;

namespace {

using arrays = std::map<std::string, at::Tensor>;

dataset_pair load(const std::string& kind, const std::string& path,
                  option_values options = {}) {
  auto factory = built_in_datasets().at(kind).factory();
  option_setter setter{std::move(options)};
  factory->describe(setter);
  return factory->make({path, 1});
}

batch all_of(const dataset& data, at::ScalarType dtype = at::kFloat) {
  std::vector<int64_t> indices(static_cast<size_t>(data.size()));
  std::iota(indices.begin(), indices.end(), 0);
  return data.gather(indices, dtype);
}

std::vector<int64_t> labels_of(const dataset& x) {
  auto labels = x.labels();
  return {labels.begin(), labels.end()};
}

/// Returns single-channel images with labels.
arrays small_images() {
  return {{"x_train",
           at::arange(96).mul(37).remainder(256).to(at::kByte).view({6, 4, 4})},
          {"y_train", at::arange(6).remainder(3)},
          {"x_test", at::arange(32).to(at::kByte).view({2, 4, 4})},
          {"y_test", at::arange(2).to(at::kInt)}};
}

std::string load_error(const std::string& kind, const std::string& path,
                       option_values options = {}) {
  try {
    load(kind, path, std::move(options));
    return "";
  } catch (const error& e) {
    return e.what();
  }
}

} // namespace

TEST_CASE("uint8 arrays behave like built-in image datasets", "[file_data]") {
  temporary_folder folder;
  auto named_arrays = small_images();
  auto file = (folder / "a.npz").string();
  write_npz(file, named_arrays);
  auto data = load("npz", file);
  CHECK(data.train->shape().sample == std::vector<int64_t>{1, 4, 4});
  CHECK(data.train->shape().classes == 3);
  CHECK(labels_of(*data.train) == std::vector<int64_t>{0, 1, 2, 0, 1, 2});
  auto pixels = named_arrays["x_train"].contiguous();
  image_set same{1, 4, 4, 3, {}, {0, 1, 2, 0, 1, 2}};
  same.pixels.assign(pixels.data_ptr<uint8_t>(),
                     pixels.data_ptr<uint8_t>() + 96);
  auto statistics = measure(same);
  image_dataset expected{same, statistics};
  CHECK(all_of(*data.train).input.equal(all_of(expected).input));
  // The same crops and flips as well.
  std::vector<int64_t> indices{5, 0, 3};
  random_stream one{7}, other{7};
  CHECK(data.train->gather(indices, at::kDouble, {2, true}, &one)
          .input.equal(
            expected.gather(indices, at::kDouble, {2, true}, &other).input));
}

TEST_CASE("all array formats load the same data", "[file_data]") {
  temporary_folder folder;
  auto named_arrays = small_images();
  named_arrays["x_train"] = named_arrays["x_train"].to(at::kFloat).div(9);
  named_arrays["x_test"] = named_arrays["x_test"].to(at::kDouble);
  write_npz(folder / "plain.npz", named_arrays);
  write_npz(folder / "small.npz", named_arrays, true);
  tensor_file tensors;
  for (const auto& [name, array] : named_arrays) {
    folder.write_text("folder/" + name + ".npy", npy_of(array));
    tensors.tensors.push_back({name, array});
  }
  write_safetensors(folder / "a.safetensors", tensors);
  auto expected = load("npz", (folder / "plain.npz").string());
  auto numbers = all_of(*expected.train).input;
  CHECK(numbers.mean().abs().item<float>() < 1e-6);
  CHECK(std::abs(numbers.std(false).item<float>() - 1) < 1e-5);
  for (const auto& [kind, name] : {std::pair{"npz", "small.npz"},
                                   {"npz", "folder"},
                                   {"safetensors", "a.safetensors"}}) {
    auto data = load(kind, (folder / name).string());
    CHECK(all_of(*data.train).input.equal(numbers));
    CHECK(all_of(*data.test).input.equal(all_of(*expected.test).input));
  }
}

TEST_CASE("channels-last images are supported", "[file_data]") {
  temporary_folder folder;
  auto first = at::arange(2 * 3 * 6 * 5).to(at::kByte).view({2, 3, 6, 5});
  auto load_of = [&](const at::Tensor& x, const std::string& channels) {
    // Use separate files, because loaded arrays are memory-mapped.
    auto file = (folder / (channels + ".npz")).string();
    write_npz(file, {{"x_train", x}, {"y_train", at::arange(2)}});
    return load("npz", file, {{"channels", channels}, {"test_fraction", 0.5}});
  };
  auto expected = load_of(first, "first");
  auto last = load_of(first.permute({0, 2, 3, 1}), "auto");
  CHECK(last.train->shape().sample == std::vector<int64_t>{3, 6, 5});
  CHECK(all_of(*last.train).input.equal(all_of(*expected.train).input));
}

TEST_CASE("split, label and normalization options are applied", "[file_data]") {
  temporary_folder folder;
  auto file = (folder / "a.npz").string();
  write_npz(file, {{"x_train", at::arange(40, at::kDouble).view({20, 2})},
                   {"y_train", at::arange(20).remainder(2) * 2 - 1}});
  auto data = load("npz", file,
                   {{"test_fraction", 0.25},
                    {"mean", std::vector<double>{1}},
                    {"std", std::vector<double>{2, 4}}});
  CHECK(data.train->size() == 15);
  CHECK(data.test->size() == 5);
  CHECK(data.train->shape().classes == 2);
  CHECK(labels_of(*data.test).size() == 5);
  auto samples = all_of(*data.train, at::kDouble);
  auto row = (samples.input.select(1, 0) * 2 + 1) / 2; // original row index
  CHECK(row.remainder(2).to(at::kLong).equal(samples.target));
  CHECK(at::allclose(samples.input.select(1, 1) * 4 + 1, row * 2 + 1));
  CHECK(load("npz", file, {{"regression", true}}).train->shape().classes == 0);
  CHECK_THAT(load_error("npz", file, {{"classes", int64_t{2}}}),
             contains("sample 0 has label -1, expected 0 to 1"));
}

TEST_CASE("errors identify the invalid array", "[file_data]") {
  temporary_folder folder;
  auto file = (folder / "a.npz").string();
  auto check_error = [&](arrays xs, const std::string& expected) {
    write_npz(file, xs);
    CHECK_THAT(load_error("npz", file),
               starts_with(file) && contains(expected));
  };
  auto named_arrays = small_images();
  named_arrays.erase("y_test");
  check_error(named_arrays,
              "has no array 'y_test'; it has x_test, x_train, y_train");
  named_arrays = small_images();
  named_arrays["y_train"] = at::arange(5);
  check_error(named_arrays, "x_train: has 6 samples, but there are 5 labels");
  named_arrays["y_train"] = at::ones({6, 2});
  check_error(
    named_arrays,
    "y_train: has the shape [6, 2], expected one label for each sample");
  named_arrays = small_images();
  named_arrays["x_test"] = at::ones({2, 4, 5});
  check_error(
    named_arrays,
    "training samples have the shape [1, 4, 4], test samples [1, 4, 5]");
  write_npz(file, small_images());
  CHECK_THAT(load_error("npz", file, {{"test_fraction", 0.5}}),
             contains("data.test_fraction"));
  auto bytes = read_text(file);
  for (size_t size :
       {size_t{0}, size_t{30}, bytes.size() / 2, bytes.size() - 9})
    CHECK_THAT(
      load_error("npz", folder.write_text("b.npz", bytes.substr(0, size))),
      contains("b.npz"));
  auto check_flipped_bit = [&](std::string text, const char* marker) {
    text.at(text.find(marker) + 16) ^= char{1};
    CHECK_THAT(load_error("npz", folder.write_text("b.npz", text)),
               contains("is corrupt"));
  };
  check_flipped_bit(bytes, "NUMPY"); // in the first member
  write_npz(file, small_images(), true);
  check_flipped_bit(read_text(file), "PK\1\2"); // in its checksum
  CHECK_THAT(load_error("npz", (folder / "none.npz").string()),
             contains("cannot be read"));
  CHECK_THAT(load_error("npz", ""), contains("data.path: is not set"));
}

TEST_CASE("CSV files load with text or numeric labels", "[file_data]") {
  temporary_folder folder;
  auto file = folder.write_text("a.csv", "width,\"kind, of\",height\r\n"
                                         "1,small,2.5\r\n\r\n"
                                         "3,\"tall \"\"one\"\"\",4e1\r\n"
                                         "5,small,6");
  option_values how{{"label", std::string{"kind, of"}},
                    {"mean", std::vector<double>{0}},
                    {"std", std::vector<double>{1}}};
  auto data = load("csv", file, how);
  CHECK(data.train->size() == 2);
  CHECK(data.train->shape().sample == std::vector<int64_t>{2});
  CHECK(data.train->shape().classes == 2);
  folder.write_text("both/train.csv", "a,b\n1,0\n2,1\n");
  folder.write_text("both/test.csv", "a,b\n3,1\n");
  auto both = load("csv", (folder / "both").string());
  CHECK(both.test->size() == 1);
  CHECK(labels_of(*both.test) == std::vector<int64_t>{1});
  auto check_error = [&](const std::string& text, const std::string& expected,
                         option_values options = {}) {
    CHECK_THAT(load_error("csv", folder.write_text("b.csv", text), options),
               contains(expected));
  };
  check_error("a,b\n1,0\n2\n", "b.csv:3: has 1 fields, expected 2");
  check_error("a,b\n1,0\nx,1\n", "b.csv:3: a: expected a number, found 'x'");
  check_error("a,b\n1,0.5\n", "b.csv:2: b: expected a class, found 0.5");
  check_error("a,b\n1,2\n", R"(has no column 'c'; it has "a", "b")",
              {{"label", std::string{"c"}}});
  check_error("", "b.csv: the file is empty");
}

TEST_CASE("saved weights need the normalization of their training data",
          "[file_data]") {
  const caps::preprocessing saved{.divisor = 255, .statistics = {{0.5, 2}}};
  auto mismatch = [&](double divisor, caps::channel_statistics statistics) {
    return caps::preprocessing_mismatch(
      saved, {.divisor = divisor, .statistics = {statistics}});
  };
  CHECK(mismatch(255, {0.5, 2}).empty());
  CHECK_THAT(mismatch(1, {0.5, 2}), contains("divided by 255"));
  CHECK_THAT(mismatch(255, {0, 2}), contains("different mean"));
  CHECK_THAT(mismatch(255, {0.5, 1}), contains("standard deviation"));
}

} // namespace file_data_test
