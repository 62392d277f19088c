// The top-k and random-k compressors, which send only a fraction of the
// elements.

#pragma once

#include "models/compression/compressor.hpp"

namespace caps {

/// Top-k sparsification (Aji and Heafield 2017): sends exactly the configured
/// fraction of elements with the largest magnitude. Ties favor lower indices.
/// Each element costs its value plus 1 to 2 index bytes.
std::unique_ptr<compressor_factory> top_k();

/// Random-k sparsification: sends a random subset of the elements, with a seed
/// in place of the indices. The `unbiased` option scales values by numel/k.
/// That suits averaging over many vectors. But it amplifies errors when they
/// are fed back, as with error feedback or with differences to a receiver's
/// replica.
std::unique_ptr<compressor_factory> random_k();

} // namespace caps
