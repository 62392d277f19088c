#include "tests/support/catch.hpp"

#include "messages/base/errors.hpp"
#include "models/data/image_dataset.hpp"
#include "models/data/published_data.hpp"
#include "tests/models/data/support.hpp"
#include "tests/support/set_options.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>

namespace mnist_test {

using caps::data_error;
using caps::data_source;
using namespace caps::test;

namespace {

const std::string system_folder = "/usr/share/datasets/fashion-mnist";

/// The package or the download that ./bootstrap provides.
const std::string official_folder
  = std::filesystem::exists(system_folder)
      ? system_folder
      : (caps::data_folder() / "fashion_mnist").string();

caps::dataset_pair load(const std::string& name, const std::string& path = {}) {
  return configured(caps::built_in_datasets(), name)
    ->make(data_source{path, 0});
}

std::string load_error(const std::string& name, const std::string& path = {}) {
  return message_of<data_error>([&] { load(name, path); });
}

const caps::image_set& images(const std::shared_ptr<const caps::dataset>& x) {
  return dynamic_cast<const caps::image_dataset&>(*x).images();
}

/// Four small files in the layout of MNIST.
void write_small(const temporary_folder& folder, const std::string& prefix,
                 bool packed, char separator = '-') {
  auto write = [&](const std::string& front, const std::string& back,
                   const bytes& content) {
    folder.write(prefix + front + separator + back + (packed ? ".gz" : ""),
                 packed ? gzip(content) : content);
  };
  write("train-images", "idx3-ubyte", idx({6, 4, 5}, pattern(120)));
  write("train-labels", "idx1-ubyte", idx({6}, {0, 1, 2, 9, 9, 3}));
  write("t10k-images", "idx3-ubyte", idx({2, 4, 5}, pattern(40)));
  write("t10k-labels", "idx1-ubyte", idx({2}, {5, 4}));
}

} // namespace

TEST_CASE("an explicit path accepts any data in MNIST format", "[mnist]") {
  for (auto name : {"mnist", "fashion_mnist"})
    for (auto prefix : {"", name})
      for (auto packed : {false, true}) {
        temporary_folder folder;
        auto in = *prefix == '\0' ? "" : std::string{prefix} + "/";
        write_small(folder, in, packed, packed ? '-' : '.');
        auto data = load(name, folder.path());
        CHECK(data.train->size() == 6);
        CHECK(data.test->size() == 2);
        CHECK(data.train->shape().sample == std::vector<int64_t>{1, 4, 5});
        CHECK(data.train->shape().classes == 10);
        CHECK(images(data.train).pixels == pattern(120));
        CHECK(images(data.test).labels == std::vector<int64_t>{5, 4});
      }
}

TEST_CASE("a missing dataset reports the search paths and how to install it",
          "[mnist]") {
  temporary_folder empty;
  auto chosen = load_error("fashion_mnist", empty.path());
  CHECK(contains(chosen, "train-images-idx3-ubyte"));
  CHECK(contains(chosen, empty.path() + "/fashion-mnist, "));
  CHECK(contains(chosen, "caps_runtime download fashion_mnist"));
  CHECK_FALSE(contains(chosen, system_folder)); // no fallback from data.path
  environment folder{"CAPS_DATA_DIR", empty.path()};
  CHECK(contains(load_error("mnist"), empty.path() + "/mnist, "));
}

TEST_CASE("an incomplete dataset reports the missing file", "[mnist]") {
  temporary_folder folder;
  write_small(folder, "", true);
  std::filesystem::remove(folder.path() + "/t10k-labels-idx1-ubyte.gz");
  auto message = load_error("mnist", folder.path());
  CHECK(contains(message, folder.path()));
  CHECK(contains(message, "t10k-labels-idx1-ubyte"));
}

TEST_CASE("test and training images must have the same size", "[mnist]") {
  temporary_folder folder;
  write_small(folder, "", false);
  folder.write("t10k-images-idx3-ubyte", idx({2, 5, 4}, pattern(40)));
  CHECK(
    contains(load_error("mnist", folder.path()),
             "training images are 1 x 4 x 5, but test images are 1 x 5 x 4"));
}

TEST_CASE("MNIST on the search path must match the official files", "[mnist]") {
  temporary_folder folder;
  write_small(folder, "mnist/", true);
  write_small(folder, "fashion-mnist/", true);
  environment variable{"CAPS_DATA_DIR", folder.path()};
  for (auto name : {"mnist", "fashion_mnist"})
    CHECK(contains(load_error(name), "has shape [6, 4, 5]"));
  // Replace the labels, which keeps the size but changes the checksum.
  std::filesystem::remove_all(folder.path() + "/fashion-mnist");
  std::filesystem::copy(official_folder, folder.path() + "/fashion-mnist");
  auto labels = bytes(60'000, 1);
  folder.write("fashion-mnist/train-labels-idx1-ubyte.gz",
               gzip(idx({60'000}, labels)));
  CHECK(contains(load_error("fashion_mnist"), "is not the official file"));
  CHECK(load("fashion_mnist", folder.path()).train->labels()[0] == 1);
}

TEST_CASE("Fashion-MNIST is not accepted as MNIST", "[mnist]") {
  CHECK(
    contains(load_error("mnist", official_folder), "belongs to Fashion-MNIST"));
}

TEST_CASE("Fashion-MNIST matches its published statistics", "[mnist]") {
  auto data = load("fashion_mnist");
  CHECK(data.train->size() == 60'000);
  CHECK(data.test->size() == 10'000);
  CHECK(data.train->shape().sample == std::vector<int64_t>{1, 28, 28});
  auto count_labels = [](const caps::dataset& x) {
    std::vector<int64_t> result(10);
    for (auto label : x.labels())
      ++result[static_cast<size_t>(label)];
    return result;
  };
  CHECK(count_labels(*data.train) == std::vector<int64_t>(10, 6'000));
  CHECK(count_labels(*data.test) == std::vector<int64_t>(10, 1'000));
  const std::vector<int64_t> first{9, 0, 0, 3, 0, 2, 7, 2};
  CHECK(std::equal(first.begin(), first.end(), data.train->labels().begin()));
  // The commonly used normalization constants.
  auto statistics = caps::measure(images(data.train));
  CHECK(std::abs(statistics[0].mean - 0.2860) < 5e-5);
  CHECK(std::abs(statistics[0].deviation - 0.3530) < 5e-5);
}

TEST_CASE("Fashion-MNIST has the correct orientation", "[mnist]") {
  // Trousers (class 1) have a waist above and a gap between the legs below;
  // sneakers (7) stand on the ground, most of them in the lower half.
  auto data = load("fashion_mnist", official_folder);
  const auto& train_images = images(data.train);
  double trousers_gap = 0, trousers_waist = 0, upper = 0, lower = 0;
  for (size_t i = 0; i < train_images.labels.size(); ++i) {
    auto picture = train_images.pixels.data() + i * 784;
    if (train_images.labels[i] == 1) {
      trousers_waist += picture[3 * 28 + 14];
      trousers_gap += picture[24 * 28 + 14];
    } else if (train_images.labels[i] == 7) {
      upper += std::accumulate(picture, picture + 392, 0.0);
      lower += std::accumulate(picture + 392, picture + 784, 0.0);
    }
  }
  CHECK(trousers_gap < trousers_waist / 2);
  CHECK(lower > 1.5 * upper);
}

} // namespace mnist_test
