#pragma once

#include "models/compression/skip_threshold.hpp"
#include "models/compression/stream_compressor.hpp"

namespace caps {

/// CaPS, convergence-aware parameter skipping: a compressor that omits the
/// elements that have not changed. By default, it sends an element only if that
/// changes the weight after rounding to `precision` (PULSE, arXiv 2602.03839).
///
/// A parameter is unchanged if its rounded value equals the receiver's replica.
/// Updates accumulate in a residual r, which also keeps their rounding errors.
/// An element of r is unchanged if the weight rounds to the same value with and
/// without it. If the `update_effect` is unknown, only zeros are unchanged.
///
/// The other options give the rule of the published program CaPS-Learn. A layer
/// or a `block` is skipped if at least `unchange_rate` percent of it is
/// unchanged. `round_factor` compares decimal digits, and estimates an unknown
/// effect as w - lr r.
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
