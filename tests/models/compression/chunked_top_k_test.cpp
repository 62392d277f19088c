#include "tests/support/catch.hpp"

#include "messages/base/errors.hpp"
#include "models/compression/chunked_top_k.hpp"

#include <ATen/ops/arange.h>

#include <cmath>

namespace chunked_top_k_test {

namespace {

/// Keeps two elements of one chunk of six, so an index has three bits.
caps::chunked_top_k two_of_six(int64_t bits) {
  caps::parameter_layout shapes;
  shapes.add("weight", {2, 3}, caps::parameter_role::matrix);
  return {shapes, {.top_k = 2, .bits = bits}, at::kFloat};
}

} // namespace

TEST_CASE("indices must ascend within their chunk", "[chunked_top_k]") {
  auto compressor = two_of_six(0);
  auto message = compressor.pack(at::arange(6, at::kFloat));
  CHECK(message.indices.item<int>() == (4 | 5 << 3));
  CHECK(compressor.unpack(message).positions.equal(at::arange(4, 6)));
  for (auto indices : {4 | 6 << 3, 4 | 4 << 3, 5 | 4 << 3}) {
    message.indices.fill_(indices);
    CHECK_THROWS_AS(compressor.unpack(message), caps::error);
  }
}

TEST_CASE("each packed field must have its length and dtype",
          "[chunked_top_k]") {
  using caps::packed_chunks;
  auto compressor = two_of_six(2);
  auto valid = compressor.pack(at::arange(6, at::kFloat));
  CHECK(compressor.unpack(valid).values.sum().item<double>() == 9);
  for (auto field : {&packed_chunks::indices, &packed_chunks::values,
                     &packed_chunks::levels}) {
    const auto& good = valid.*field;
    for (const auto& bad : {at::Tensor{}, good.slice(0, 1), good.repeat({2}),
                            good.unsqueeze(0), good.to(at::kDouble)}) {
      auto message = valid;
      message.*field = bad;
      CHECK_THROWS_AS(compressor.unpack(message), caps::error);
    }
  }
}

TEST_CASE("quantization passes NaN on", "[chunked_top_k]") {
  auto compressor = two_of_six(2);
  auto message = compressor.pack(at::arange(6, at::kFloat) * NAN);
  CHECK(compressor.unpack(message).values.isnan().all().item<bool>());
}

} // namespace chunked_top_k_test
