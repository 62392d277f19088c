#pragma once

#include "models/compression/stream_compressor.hpp"
#include "models/optim/optimizer.hpp"

#include <functional>
#include <memory>

// Measures the state of optimizers and compressors, including those of plugins,
// by running them on small tensors. Results are multiples of the size of the
// parameter vector.

namespace caps {

using optimizer_maker = std::function<std::unique_ptr<optimizer>(
  std::shared_ptr<const parameter_layout>, at::TensorOptions)>;

/// Returns the size of an optimizer's state after its first steps: 0 for plain
/// SGD, 2 for Adam.
/// @param model required if the optimizer treats parameters by name or kind, as
///   Muon does
double optimizer_vectors(const optimizer_maker& make,
                         const parameter_layout* model = nullptr);

/// Overload for anything with a matching `make`.
template <class Factory>
double optimizer_vectors_of(const Factory& x,
                            const parameter_layout* model = nullptr) {
  return optimizer_vectors(std::bind_front(&Factory::make, &x), model);
}

/// The sizes of a compressed stream of gradients.
struct stream_size {
  /// What the sender keeps, such as the error feedback.
  double state = 0;
  double message = 1;
};

stream_size size_of_stream(const compressor_choice& choice);

} // namespace caps
