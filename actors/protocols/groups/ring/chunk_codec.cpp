#include "actors/protocols/groups/ring/chunk_codec.hpp"

#include "models/compression/quantize8.hpp"
#include "models/compression/value_format.hpp"
#include "models/tensor/memory_traffic.hpp"

#include <ATen/ops/cat.h>

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

namespace caps {

namespace {

at::Tensor decode_chunk_field(const named_values& values, std::string_view name,
                              int64_t numel, const at::Tensor& like) {
  auto dense = values.find(name);
  if (dense == nullptr) {
    auto result = like.new_empty({numel});
    if (numel > 0)
      decompress(values.compressed(name, numel, like.scalar_type()), result);
    return result;
  }
  if (!dense->is_floating_point() || dense->dim() != 1
      || dense->numel() != numel)
    throw error(fmt::format("the predecessor's chunk is {}, but {} is needed",
                            describe_tensor(*dense),
                            describe_shape(like.scalar_type(), {numel})));
  return dense->to(like.scalar_type());
}

/// Returns the power of two that moves the largest element to the top of
/// float16's range, as loss scaling does, so that small ones do not vanish.
double float16_scale(const at::Tensor& values) {
  auto largest = values.abs().max().item<double>();
  if (largest == 0 || !std::isfinite(largest))
    return 1;
  return std::ldexp(1.0, std::clamp(14 - std::ilogb(largest), -100, 100));
}

} // namespace

named_values encode_chunk(const at::Tensor& chunk, std::string_view dtype,
                          int64_t rounded) {
  named_values result;
  if (rounded < chunk.numel())
    result.set({"sum", chunk.slice(0, rounded)});
  if (rounded == 0)
    return result;
  auto head = chunk.slice(0, 0, rounded);
  count_passes(1, head);
  if (dtype == "int8") {
    static const auto quantizer = quantize8()->make();
    random_stream unused{0}; // it rounds to nearest
    result.set_compressed("rounded", quantizer->compress(head, unused));
  } else if (dtype == "float16") {
    auto scale = float16_scale(head);
    result.set({"rounded", to_half(host_vector(head.mul(scale)))});
    result.set({"scale", scale});
  } else {
    result.set({"rounded", head.to(at::kBFloat16)});
  }
  return result;
}

at::Tensor decode_chunk(const named_values& values, int64_t numel,
                        int64_t rounded, const at::Tensor& like) {
  auto exact = decode_chunk_field(values, "sum", numel - rounded, like);
  if (rounded == 0)
    return exact;
  auto head = decode_chunk_field(values, "rounded", rounded, like);
  if (values.contains("scale"))
    head = head.div(values.scalar("scale"));
  count_passes(1, head);
  return at::cat({head.to(like.device()), exact});
}

} // namespace caps
