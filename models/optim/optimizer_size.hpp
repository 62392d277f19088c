// Measures the size of an optimizer's state by taking one step on a tiny model.
// Memory estimates use the result, which is in multiples of the parameter
// vector's size.

#pragma once

#include "models/optim/optimizer.hpp"

#include <functional>
#include <memory>

namespace caps {

using optimizer_maker = std::function<std::unique_ptr<optimizer>(
  std::shared_ptr<const parameter_layout>, at::TensorOptions)>;

/// Returns the size of an optimizer's state after its first step, in parameter
/// vectors: 0 for plain SGD, 2 for Adam.
/// @param layout the parameters of the tiny model. Their names and kinds matter
///   to optimizers such as Muon. If null, the model is a single matrix.
double optimizer_vectors(const optimizer_maker& make,
                         std::shared_ptr<const parameter_layout> layout
                         = nullptr);

/// Overload for anything with a matching `make`.
template <class Factory>
double
optimizer_vectors_of(const Factory& maker,
                     const std::shared_ptr<const parameter_layout>& layout
                     = nullptr) {
  return optimizer_vectors(std::bind_front(&Factory::make, &maker), layout);
}

} // namespace caps
