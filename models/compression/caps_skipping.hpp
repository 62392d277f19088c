#pragma once

#include "models/compression/skip_threshold.hpp"
#include "models/compression/stream_compressor.hpp"

namespace caps {

/// CaPS, convergence-aware parameter skipping: a compressor that omits the
/// elements that have not changed. By default, it sends an element only if that
/// changes the weight after rounding to `precision` (PULSE, arXiv 2602.03839).
///
/// When parameters are sent, one is unchanged if its rounded value equals that
/// in the receiver's replica. When updates such as gradients are sent, they
/// accumulate in a residual r, which also keeps their rounding errors. An
/// element of r is unchanged if the weight rounds to the same value with and
/// without it. If the `update_effect` is unknown, only zeros are unchanged.
///
/// The other options give the rule of the published program CaPS-Learn. A layer
/// or a `block` is skipped if at least `unchange_rate` percent of it is
/// unchanged. With `round_factor`, values are compared after rounding to that
/// many decimal digits, and an update of unknown effect is assumed to turn the
/// weights w into w - lr r.
///
/// `error_feedback` = false also follows the published program. Parameters are
/// then compared with those of the step before, and the next gradient of an
/// unchanged part is dropped. The optimizer still steps that part with a zero
/// gradient, so only momentum or weight decay can unfreeze it.
///
/// `detection` selects which elements are tested: all of them, a fixed random
/// sample, or those that have changed most often. The threshold is adjusted
/// every `scheduling_freq` vectors, by passing the mean training loss or
/// accuracy of that interval to `next_threshold`. The most often changed
/// elements are reselected at the same time.
std::unique_ptr<stream_compressor_factory> caps_skipping();

} // namespace caps
