#pragma once

#include "models/compression/compressor.hpp"
#include "models/compression/stream_compressor.hpp"
#include "models/tensor/field_size.hpp"

#include <functional>
#include <vector>

// Registers compressors that are not built in, but come from a plugin or from
// Python. The registries are global to the process, because any node that
// receives a vector must find its decoder. All functions are thread-safe.

namespace caps {

/// Further choices for `protocol.compressor`.
struct external_compressors {
  /// Compressors without state, to which the runtime adds error feedback.
  registry<compressor_factory> stateless{"compressor"};
  registry<stream_compressor_factory> streams{"compressor"};
};

/// Adds the compressors of `origin`, such as a plugin's path, unless they have
/// been added.
/// @throws input_error if a name is taken
void add_external_compressors(const std::string& origin,
                              const external_compressors& added);

/// The built-in stream compressors and all external ones.
registry<stream_compressor_factory> all_stream_compressors();

/// Returns the `numel` elements of `type` that untrusted `bytes` encode.
using external_decoder = std::function<at::Tensor(
  const at::Tensor& bytes, int64_t numel, at::ScalarType type)>;

/// Tells a receiver how to decode an external compressor's bytes.
struct external_format {
  external_decoder decode;
  /// How the parts of the bytes grow with the length of the vector, for a run
  /// that simulates the traffic of a larger model.
  std::vector<field_size> field_sizes{};
  /// Whether the bytes list named parts, as those of a Python compressor do.
  /// Otherwise they are one part, "values".
  bool lists_parts = false;
};

/// Registers a format. A vector of kind `external` names its format by this
/// number, in `compressed_vector::seed`. A message can thus select only code
/// that this process has already loaded.
void set_external_format(uint64_t seed, external_format format);

/// @throws error if no format has this seed
external_format external_format_of(uint64_t seed);

/// Decodes a vector of kind `external` into host memory.
/// @throws error if its format is unknown or its decoder fails
at::Tensor decode_external(const compressed_vector& compressed,
                           at::ScalarType type);

} // namespace caps
