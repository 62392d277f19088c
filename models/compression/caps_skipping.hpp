#pragma once

#include "models/compression/skip_threshold.hpp"
#include "models/compression/stream_compressor.hpp"

namespace caps {

/// CaPS, convergence-aware parameter skipping (the published program
/// CaPS-Learn): skips layers, or blocks of layers, in which at least
/// `unchange_rate` percent of the elements are unchanged.
///
/// A parameter is unchanged if it equals the receiver's replica, so slow drift
/// is eventually sent. A gradient element is unchanged if the parameter w
/// equals w - lr r, where r is the accumulated unsent gradient. Skipped
/// gradients are added to the block's next transmission (error feedback).
///
/// With `precision` = "half", values are sent as float16. Gradient rounding
/// errors stay in r; parameters are compared after rounding.
///
/// With `error_feedback` = false as published: parameters are compared with
/// those of the step before, and the next gradient of an unchanged part is
/// dropped. The optimizer still steps that part with a zero gradient, so only
/// momentum or weight decay can unfreeze it.
///
/// `detection` tests all elements, a fixed random sample, or the most
/// frequently changed elements (reselected at each threshold update). Every
/// `scheduling_freq` vectors, the mean training loss or accuracy over that
/// interval becomes one metric for `next_threshold`.
std::unique_ptr<stream_compressor_factory> caps_skipping();

} // namespace caps
