#pragma once

#include "models/data/dataset.hpp"
#include "models/training/evaluation.hpp"
#include "models/training/landscape/directions.hpp"
#include "models/training/task.hpp"

#include <cstdint>
#include <memory>
#include <vector>

namespace caps {

/// Evaluates a model's loss on a plane in parameter space, for the grid that
/// `caps_runtime landscape` plots after a run. Every point uses the same
/// samples, the `indices` of `data`, and the same buffers (BatchNorm
/// statistics).
class plane_losses {
public:
  plane_losses(std::shared_ptr<const task> model, parameter_plane plane,
               at::Tensor buffers, std::shared_ptr<const dataset> data,
               std::vector<int64_t> indices,
               int64_t batch_size = evaluation_batch_size);

  /// Evaluates the parameters at (a, b). Thread-safe and deterministic.
  evaluation_sum at(double a, double b) const;

private:
  std::shared_ptr<const task> model_;
  parameter_plane plane_;
  at::Tensor buffers_;
  std::shared_ptr<const dataset> data_;
  std::vector<int64_t> indices_;
  int64_t batch_size_;
};

} // namespace caps
