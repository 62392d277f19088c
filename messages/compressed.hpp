#pragma once

#include "messages/tensor_payload.hpp"

#include <caf/meta/type_name.hpp>

#include <cstdint>

namespace caps {

/// The wire form of a lossily compressed vector. See `compressed_vector`
/// (models/compression) for the fields.
struct compressed_payload {
  /// A `compression_kind`, which determines the fields that are used.
  uint8_t kind = 0;
  /// Length of the uncompressed vector.
  int64_t numel = 0;
  /// The transmitted elements, quantization levels or low-rank factors.
  tensor_payload values;
  /// Byte-encoded indices, ranges or matrix shapes.
  tensor_payload indices;
  /// The magnitude of each block of a quantized vector.
  tensor_payload scales;
  /// Elements per block, or the requested rank of a low-rank vector.
  int64_t block = 0;
  /// Determines the elements of random-k, or identifies the format of an
  /// external compressor.
  uint64_t seed = 0;
};

auto inspect(auto& f, compressed_payload& payload) {
  return f(caf::meta::type_name("compressed_payload"), payload.kind,
           payload.numel, payload.values, payload.indices, payload.scales,
           payload.block, payload.seed);
}

} // namespace caps
