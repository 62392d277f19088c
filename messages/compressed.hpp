#pragma once

#include "messages/fwd.hpp"
#include "messages/tensor_payload.hpp"
#include "messages/type_ids.hpp"

#include <caf/meta/type_name.hpp>

#include <cstdint>

namespace caps {

/// The wire form of a lossily compressed vector. See `compressed_vector`
/// (models/compression) for the fields.
struct compressed_payload {
  uint8_t kind = 0;
  int64_t numel = 0;
  tensor_payload values;
  tensor_payload indices;
  tensor_payload scales;
  int64_t block = 0;
  uint64_t seed = 0;
};

template <class Inspector>
typename Inspector::result_type inspect(Inspector& f,
                                        compressed_payload& payload) {
  return f(caf::meta::type_name("compressed_payload"), payload.kind,
           payload.numel, payload.values, payload.indices, payload.scales,
           payload.block, payload.seed);
}

} // namespace caps
