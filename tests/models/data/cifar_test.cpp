#include "tests/support/catch.hpp"

#include "messages/base/errors.hpp"
#include "models/data/image_dataset.hpp"
#include "tests/models/data/support.hpp"
#include "tests/support/set_options.hpp"
#include "tests/support/skip.hpp"

#include <cmath>
#include <cstdlib>
#include <optional>

namespace cifar_test {

using caps::data_error;
using namespace caps::test;

namespace {

caps::dataset_pair load(const std::string& name, const std::string& path,
                        const option_values& options = {}) {
  return configured(caps::built_in_datasets(), name, options)->make({path, 0});
}

std::string load_error(const std::string& name, const std::string& path) {
  return message_of<data_error>([&] { load(name, path); });
}

const caps::image_set& images(const std::shared_ptr<const caps::dataset>& x) {
  return dynamic_cast<const caps::image_dataset&>(*x).images();
}

/// Record with these label bytes; its pixels count up from `first`.
bytes record(const bytes& labels, int first) {
  bytes pixels(3'072);
  for (size_t k = 0; k < pixels.size(); ++k)
    pixels[k] = static_cast<uint8_t>(k + static_cast<size_t>(first));
  return labels + pixels;
}

/// Two records in each of the training files, three in the test file.
void write_cifar10(const temporary_folder& folder, const std::string& in) {
  for (int i = 0; i < 5; ++i) {
    auto label = static_cast<uint8_t>(2 * i);
    folder.write(in + "data_batch_" + std::to_string(i + 1) + ".bin",
                 record({label}, i)
                   + record({static_cast<uint8_t>(label + 1)}, i + 50));
  }
  folder.write(in + "test_batch.bin",
               record({9}, 1) + record({0}, 2) + record({4}, 3));
}

void write_cifar100(const temporary_folder& folder) {
  folder.write("train.bin", record({19, 99}, 0) + record({3, 42}, 1));
  folder.write("test.bin", record({0, 7}, 0));
}

/// Returns the directory that holds cifar-10-batches-bin, or reports a skip.
std::optional<std::string> published_cifar10() {
  if (const auto* folder = std::getenv("CAPS_TEST_CIFAR10"))
    return folder;
  report_skip("set CAPS_TEST_CIFAR10 to the directory that holds "
              "cifar-10-batches-bin");
  return std::nullopt;
}

} // namespace

TEST_CASE("CIFAR-10 files are read in order", "[cifar]") {
  for (auto in : {"", "cifar-10-batches-bin/"}) {
    temporary_folder folder;
    write_cifar10(folder, in);
    auto data = load("cifar10", folder.path());
    CHECK(data.train->shape().sample == std::vector<int64_t>{3, 32, 32});
    CHECK(data.train->shape().classes == 10);
    CHECK(images(data.train).labels
          == std::vector<int64_t>{0, 1, 2, 3, 4, 5, 6, 7, 8, 9});
    CHECK(images(data.test).labels == std::vector<int64_t>{9, 0, 4});
    const auto& train_pixels = images(data.train).pixels;
    REQUIRE(train_pixels.size() == 10 * 3'072);
    for (size_t i : {0u, 1u, 7u, 9u})
      for (size_t k : {0u, 31u, 1'024u, 3'071u})
        CHECK(train_pixels[i * 3'072 + k]
              == static_cast<uint8_t>(k + i / 2 + (i % 2) * 50));
  }
}

TEST_CASE("CIFAR-100 has fine and coarse labels", "[cifar]") {
  temporary_folder folder;
  write_cifar100(folder);
  auto fine = load("cifar100", folder.path());
  CHECK(fine.train->shape().classes == 100);
  CHECK(images(fine.train).labels == std::vector<int64_t>{99, 42});
  CHECK(images(fine.test).labels == std::vector<int64_t>{7});
  CHECK(images(fine.train).pixels[0] == 0);
  CHECK(images(fine.train).pixels[3'072] == 1);
  auto coarse
    = load("cifar100", folder.path(), {{"labels", std::string{"coarse"}}});
  CHECK(coarse.train->shape().classes == 20);
  CHECK(images(coarse.train).labels == std::vector<int64_t>{19, 3});
}

TEST_CASE("corrupt CIFAR files are refused", "[cifar]") {
  temporary_folder folder;
  write_cifar10(folder, "");
  auto batch = record({1}, 0) + record({2}, 0);
  auto with = [&](const bytes& content) {
    auto path = folder.write("data_batch_3.bin", content);
    auto message = load_error("cifar10", folder.path());
    CHECK(contains(message, path));
    return message;
  };
  CHECK(contains(with(batch + bytes{1}), "record 2 ends early at byte 6147"));
  batch.pop_back();
  CHECK(contains(with(batch), "record 1 ends early at byte 6145"));
  CHECK(contains(with({}), "its size, 0 bytes"));
  CHECK(contains(with(record({9}, 0) + record({10}, 0)),
                 "class label 10 at byte 3073, expected 0 to 9"));
  std::filesystem::remove(folder.path() + "/data_batch_3.bin");
  CHECK(contains(load_error("cifar10", folder.path()),
                 "does not contain data_batch_3.bin"));
  temporary_folder hundred;
  write_cifar100(hundred);
  hundred.write("test.bin", record({20, 7}, 0));
  CHECK(contains(load_error("cifar100", hundred.path()),
                 "coarse label 20 at byte 0"));
  hundred.write("test.bin", record({3, 100}, 0));
  CHECK(contains(load_error("cifar100", hundred.path()),
                 "fine label 100 at byte 1"));
}

TEST_CASE("CIFAR on the search path must be complete", "[cifar]") {
  temporary_folder folder;
  write_cifar10(folder, "cifar-10-batches-bin/");
  environment variable{"CAPS_DATA_DIR", folder.path()};
  auto message = load_error("cifar10", "");
  CHECK(contains(message,
                 "has 2 images, but the official CIFAR-10 file has 10000"));
  CHECK(contains(message, "data.path"));
  message = load_error("cifar100", "");
  CHECK(contains(message, folder.path() + "/cifar-100-binary, "));
  CHECK(contains(message, "cifar-100-binary.tar.gz"));
}

TEST_CASE("CIFAR-10 decodes to known statistics", "[cifar][long]") {
  auto folder = published_cifar10();
  if (!folder)
    return;
  environment variable{"CAPS_DATA_DIR", *folder}; // complete, as published
  auto data = load("cifar10", "");
  CHECK(data.train->size() == 50'000);
  CHECK(data.test->size() == 10'000);
  std::vector<int64_t> count(10);
  for (auto label : data.train->labels())
    ++count[static_cast<size_t>(label)];
  CHECK(count == std::vector<int64_t>(10, 5'000));
  // Statistics of the original dataset; JPEG compression barely changes them.
  auto statistics = caps::measure(images(data.train));
  const std::vector<double> means{0.4914, 0.4822, 0.4465};
  const std::vector<double> deviations{0.2470, 0.2435, 0.2616};
  for (size_t c = 0; c < 3; ++c) {
    CHECK(std::abs(statistics[c].mean - means[c]) < 0.002);
    CHECK(std::abs(statistics[c].deviation - deviations[c]) < 0.003);
  }
}

TEST_CASE("CIFAR-10 has the correct orientation and channel order",
          "[cifar][long]") {
  auto folder = published_cifar10();
  if (!folder)
    return;
  auto data = load("cifar10", *folder);
  const auto& test_images = images(data.test);
  // Mean colors of airplanes (0): blue sky above.
  double blue = 0, red = 0, upper = 0, lower = 0;
  for (size_t i = 0; i < test_images.labels.size(); ++i)
    for (size_t k = 0; test_images.labels[i] == 0 && k < 1'024; ++k) {
      auto plane = test_images.pixels.data() + i * 3'072;
      red += plane[k];
      blue += plane[2'048 + k];
      (k < 512 ? upper : lower) += plane[2'048 + k];
    }
  CHECK(blue > 1.05 * red);
  CHECK(upper > 1.02 * lower);
}

} // namespace cifar_test
