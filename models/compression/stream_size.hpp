#pragma once

#include "models/compression/stream_compressor.hpp"

namespace caps {

/// The memory that a compressed stream of gradients needs, in multiples of the
/// parameter vector's size.
struct stream_size {
  /// The state that the sender keeps, such as the residual of error feedback.
  double state = 0;
  /// One compressed message.
  double message = 1;
};

/// Measures a compressor on a small gradient, for a protocol's estimate of its
/// memory before a run.
stream_size size_of_stream(const compressor_choice& choice);

} // namespace caps
