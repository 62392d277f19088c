#pragma once

#include "models/data/dataset.hpp"
#include "models/nets/net.hpp"
#include "models/training/evaluation.hpp"
#include "models/training/landscape/directions.hpp"

#include <cstdint>
#include <memory>
#include <span>
#include <vector>

namespace caps {

/// Evaluates a model's loss on a plane in parameter space, using batches that
/// are prepared once. Buffers (BatchNorm statistics) are fixed across the
/// plane.
class plane_losses {
public:
  plane_losses(std::shared_ptr<const net> model, parameter_plane plane,
               at::Tensor buffers, const dataset& data,
               std::span<const int64_t> indices);

  /// Evaluates the parameters at (a, b). Thread-safe and deterministic.
  evaluation_sum at(double a, double b) const;

private:
  std::shared_ptr<const net> model_;
  parameter_plane plane_;
  at::Tensor buffers_;
  std::vector<batch> batches_;
};

} // namespace caps
