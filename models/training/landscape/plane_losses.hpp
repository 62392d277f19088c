#pragma once

#include "models/data/dataset.hpp"
#include "models/nets/net.hpp"
#include "models/training/evaluation.hpp"
#include "models/training/landscape/directions.hpp"
#include "models/training/landscape/lane_net.hpp"

#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <vector>

namespace caps {

/// Evaluates a model's loss on a plane in parameter space, using batches that
/// are prepared once. Small convolutional and fully connected models use
/// `lane_net`; others use LibTorch. Buffers (BatchNorm statistics) are fixed
/// across the plane.
class plane_losses {
public:
  /// Backend: the fastest available, or the one that evaluates nodes.
  enum class way : uint8_t { fastest, as_measured };

  plane_losses(std::shared_ptr<const net> model, parameter_plane plane,
               at::Tensor buffers, const dataset& data,
               std::span<const int64_t> indices, way how = way::fastest);

  /// Evaluates the parameters at (a, b). Thread-safe and deterministic.
  evaluation_sum at(double a, double b) const;

  /// Whether it is computed as a `lane_net`.
  bool uses_lanes() const noexcept { return lanes_ != nullptr; }

private:
  evaluation_sum in_lanes(double a, double b) const;
  std::unique_ptr<lane_net::memory> lend_memory() const;
  void take_back(std::unique_ptr<lane_net::memory> x) const;

  std::shared_ptr<const net> model_;
  /// Packed if `lane_net` is used.
  parameter_plane plane_;
  at::Tensor buffers_;
  std::unique_ptr<const lane_net> lanes_;
  /// Samples prepared for the selected backend.
  std::vector<batch> batches_;
  std::vector<at::Tensor> lane_samples_;
  std::vector<int64_t> classes_;
  /// Pool of idle scratch memory.
  mutable std::mutex mutex_;
  mutable std::vector<std::unique_ptr<lane_net::memory>> spare_;
};

} // namespace caps
