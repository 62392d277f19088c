#pragma once

#include "models/nets/net.hpp"

#include <cstdint>
#include <string>

namespace caps {

/// Trains a net for one small batch and evaluates another, so that what cannot
/// work is said before a run begins. Returns the multiply-adds of one sample's
/// forward pass, as far as convolutions and matrix products go.
///
/// Throws `input_error`, which begins with `origin`, for a net that cannot take
/// the data, gives no scores for it, or changes what is not its to change.
int64_t try_net(const net& model, const preset_weights& start,
                const data_shape& data, const std::string& origin);

} // namespace caps
