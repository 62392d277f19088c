// Chooses the plane on which a loss landscape is plotted, and projects
// parameter vectors onto it.

#pragma once

#include "messages/base/random_stream.hpp"
#include "models/tensor/parameter_layout.hpp"

#include <ATen/core/Tensor.h>

#include <array>
#include <span>

namespace caps {

/// A plane in parameter space for loss landscape plots: origin + a * first + b
/// * second. All are host tensors of shape [P] and equal dtype.
struct parameter_plane {
  at::Tensor origin;
  at::Tensor first;
  at::Tensor second;
};

/// The parameters at a point of the plane.
at::Tensor point_of(const parameter_plane& plane, double a, double b);

/// Coordinates of a parameter vector projected onto a plane.
struct plane_point {
  double a = 0;
  double b = 0;
  /// Euclidean distance from the plane.
  double distance = 0;
};

/// Projects `weights` onto the plane by least squares. A zero or linearly
/// dependent direction gets coordinate 0.
plane_point project(const parameter_plane& plane, const at::Tensor& weights);

/// Returns a Gaussian direction with filter normalization (Li et al. 2018,
/// section 4): each filter is scaled to the norm of the same filter in
/// `origin`. Biases and normalization layers get zeros.
at::Tensor random_direction(const parameter_layout& layout,
                            const at::Tensor& origin, random_stream& stream);

/// The first two principal components of a set of parameter vectors.
struct principal_directions {
  /// Orthonormal, and oriented so that the first point has positive
  /// coordinates.
  at::Tensor first;
  at::Tensor second;
  /// Explained variance ratios.
  std::array<double, 2> explained{};
};

/// Computes the first two principal components (Li et al. 2018, section 7) from
/// the centered Gram matrix. This takes n^2 dot products for n points and no P
/// x P matrix.
/// @throws input_error if the points are collinear
principal_directions
principal_directions_of(std::span<const at::Tensor> points);

} // namespace caps
