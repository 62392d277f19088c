#include "tests/support/catch.hpp"
#include "tests/support/far_device.hpp"

#include "messages/base/checksums.hpp"
#include "models/kernels/device/device_checksum.hpp"

#include <ATen/ops/arange.h>

using caps::test::device_to_test;

TEST_CASE("device and CPU checksums match", "[device_checksum]") {
  auto dtype = GENERATE(at::kFloat, at::kDouble, at::kHalf, at::kByte);
  auto before = caps::test::far_kernels_run();
  auto all = at::arange(300'000, at::kDouble).mul(0.37).sin().mul(100);
  // Sizes around the 1024-byte block size of XXH3.
  for (int64_t n : {0, 1, 60, 128, 255, 256, 257, 511, 512, 513, 1024, 1025,
                    2047, 2048, 2049, 3000, 4096, 5001, 299'999}) {
    INFO(n);
    auto x = all.narrow(0, 0, n).abs().to(dtype);
    auto expected = caps::checksum(
      {static_cast<const std::byte*>(x.data_ptr()), x.nbytes()});
    CHECK(caps::checksum_of(x) == expected);
    CHECK(caps::checksum_of(x.to(device_to_test())) == expected);
  }
  if (device_to_test() == caps::test::far_device)
    CHECK(caps::test::far_kernels_run() > before);
}

TEST_CASE("device checksums handle unaligned slices", "[device_checksum]") {
  auto x = at::arange(10'000, at::kFloat);
  auto there = x.to(device_to_test());
  // Only every other element begins at a multiple of 8 bytes.
  for (int64_t first : {0, 1, 2, 3})
    CHECK(caps::checksum_of(there.narrow(0, first, 9000))
          == caps::checksum_of(x.narrow(0, first, 9000)));
}
