// Batches that are gathered on a device.

#include "tests/support/catch.hpp"
#include "tests/support/emulated_device.hpp"

#include "messages/base/errors.hpp"
#include "models/data/device_samples.hpp"
#include "models/data/image_dataset.hpp"
#include "models/data/row_dataset.hpp"

#include <ATen/ops/equal.h>
#include <ATen/ops/rand.h>

namespace device_samples_test {

using namespace caps;
using namespace caps::test;

namespace {

/// An image dataset that counts its CPU `gather` calls.
class counting_dataset final : public image_dataset {
public:
  counting_dataset(image_set images, bool decoded)
    : image_dataset(images, measure(images)), decoded_(decoded) {}

  batch gather(std::span<const int64_t> indices, at::ScalarType dtype,
               const augmentation& transform,
               random_stream* stream) const override {
    ++gathered;
    return image_dataset::gather(indices, dtype, transform, stream);
  }

  using dataset::gather;

  bool may_cache_on_device() const override { return decoded_; }

  mutable int gathered = 0;

private:
  bool decoded_;
};

/// Returns five images of shape [2, 6, 4] with distinct pixel values.
image_set example_images() {
  image_set result{2, 6, 4, 3, {}, {0, 2, 1, 1, 0}};
  for (int i = 0; i < 5 * 2 * 6 * 4; ++i)
    result.pixels.push_back(static_cast<uint8_t>(i + 1));
  return result;
}

bool is_same(const batch& on_cpu, const batch& on_device) {
  return on_device.input.device() == device_to_test()
         && on_device.target.device() == device_to_test()
         && at::equal(on_cpu.input, on_device.input.cpu())
         && at::equal(on_cpu.target, on_device.target.cpu());
}

} // namespace

TEST_CASE("a device gathers the same batches as the CPU", "[device_samples]") {
  auto type = GENERATE(at::kFloat, at::kDouble);
  counting_dataset images{example_images(), true};
  std::vector<int64_t> indices{3, 0, 4, 3};
  CHECK(is_same(images.gather(indices, type),
                images.gather_on(device_to_test(), indices, type)));
  for (auto change :
       {augmentation{2, false}, augmentation{0, true}, augmentation{7, true}}) {
    INFO(change.crop_padding << " pixels");
    random_stream one{7}, two{7};
    for (int i = 0; i < 20; ++i) {
      auto on_cpu = images.gather(indices, type, change, &one);
      auto on_device
        = images.gather_on(device_to_test(), indices, type, change, &two);
      REQUIRE(is_same(on_cpu, on_device));
    }
    CHECK(one.next() == two.next());
  }
  CHECK(images.gathered == 1 + 3 * 20 + 1);
  CHECK_THROWS_WITH(
    images.gather_on(device_to_test(), std::vector<int64_t>{5}, type),
    "sample index 5 is out of range for a dataset of size 5");
}

TEST_CASE("samples that need decoding are gathered on the CPU",
          "[device_samples]") {
  counting_dataset images{example_images(), false};
  std::vector<int64_t> indices{1, 2};
  for (int i = 0; i < 3; ++i)
    CHECK(
      is_same(images.image_dataset::gather(indices, at::kFloat, {}, nullptr),
              images.gather_on(device_to_test(), indices, at::kFloat)));
  CHECK(images.gathered == 3);
}

TEST_CASE("a device gathers rows, which cannot be cropped",
          "[device_samples]") {
  row_dataset rows{at::rand({9, 3}, at::kDouble), at::rand({9}, at::kDouble)};
  std::vector<int64_t> indices{8, 0, 1};
  CHECK(is_same(rows.gather(indices, at::kFloat),
                rows.gather_on(device_to_test(), indices, at::kFloat)));
  random_stream stream{1};
  CHECK_THROWS_AS(
    rows.gather_on(device_to_test(), indices, at::kFloat, {1, false}, &stream),
    input_error);
}

} // namespace device_samples_test
