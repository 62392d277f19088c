#pragma once

#include "models/tensor/parameter_layout.hpp"

#include <memory>
#include <string>

namespace caps::bench {

/// Returns the parameter layout of a built-in model, for MNIST-sized ("lenet5")
/// or CIFAR-sized (all others) images.
std::shared_ptr<const parameter_layout> layout_of(const std::string& name);

} // namespace caps::bench
