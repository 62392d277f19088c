// Converts between a compressor's output and the payload of a message. A
// received payload may be malformed, so `to_compressed` validates it.

#include "actors/protocols/core/compressed_payload.hpp"

#include "actors/node/payload_tensor.hpp"

#include <ATen/ops/empty.h>

namespace caps {

namespace {

tensor_payload wrap(const at::Tensor& tensor) {
  return tensor.defined() ? to_payload(tensor) : tensor_payload{};
}

at::Tensor unwrap(const tensor_payload& payload) {
  return payload.empty() ? at::Tensor{} : to_tensor(payload);
}

/// An empty tensor may arrive as an undefined one.
at::Tensor or_empty_tensor(const at::Tensor& tensor, at::ScalarType type) {
  return tensor.defined() ? tensor : at::empty({0}, type);
}

} // namespace

compressed_payload to_payload(const compressed_vector& encoded) {
  return {static_cast<uint8_t>(encoded.kind),
          encoded.numel,
          wrap(encoded.values),
          wrap(encoded.indices),
          wrap(encoded.scales),
          encoded.block,
          encoded.seed};
}

compressed_vector to_unchecked(const compressed_payload& payload) {
  return {static_cast<compression_kind>(payload.kind),
          payload.numel,
          unwrap(payload.values),
          unwrap(payload.indices),
          unwrap(payload.scales),
          payload.block,
          payload.seed};
}

compressed_vector to_compressed(const compressed_payload& payload,
                                int64_t numel, at::ScalarType type) {
  auto result = to_unchecked(payload);
  // This format lists the ranges that are sent, and there may be none.
  if (result.kind == compression_kind::parts) {
    result.values = or_empty_tensor(result.values, type);
    result.indices = or_empty_tensor(result.indices, at::kByte);
  }
  check(result, numel, type);
  return result;
}

} // namespace caps
