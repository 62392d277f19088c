#pragma once

#include "models/compression/compressor.hpp"
#include "models/compression/stream_compressor.hpp"

namespace caps {

/// Wraps a stateless compressor as a `stream_compressor` with optional error
/// feedback. Gradients use a residual; parameters are sent as compressed deltas
/// against the receiver's replica (as in CHOCO-SGD: Koloskova et al. 2019).
/// Without error feedback, the compression error is discarded. With `ef21`, a
/// gradient is sent as a compressed delta against the sum of all earlier
/// messages (EF21: Richtarik, Sokolov and Fatkhullin, NeurIPS 2021). The
/// options of `inner` are exposed too.
std::unique_ptr<stream_compressor_factory>
with_error_feedback(std::shared_ptr<compressor_factory> inner);

} // namespace caps
