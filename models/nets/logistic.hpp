#pragma once

#include "models/nets/net.hpp"

#include <memory>

namespace caps {

/// Multinomial logistic regression: one linear layer on the flattened sample.
/// 7,850 parameters for 28 x 28 inputs and 10 classes. Small models use an
/// analytic gradient, because autograd would take 50 times as long.
std::shared_ptr<const net> make_logistic(const data_shape& data);

} // namespace caps
